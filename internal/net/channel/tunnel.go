package channel

import (
	"context"
	"fmt"
	"net"

	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// tunnel is the caller's end of a connection through a relay.
type tunnel struct {
	net.Conn
	relay    string
	ctx      context.Context // done when the tunnel has ended
	cancel   context.CancelFunc
	restored <-chan struct{} // closed when the direct link works again
}

// Close implements net.Conn.
func (t *tunnel) Close() error {
	t.cancel()
	return t.Conn.Close()
}

// openTunnel asks a relay for a connection to target. ctx limits only the opening.
func (r *Router) openTunnel(ctx context.Context, relay, target string) (net.Conn, error) {
	if err := r.ctx.Err(); err != nil {
		return nil, err
	}
	conn, err := r.relays.Conn(relay)
	if err != nil {
		return nil, err
	}
	t := &tunnel{relay: relay}
	t.ctx, t.cancel = context.WithCancel(metadata.AppendToOutgoingContext(r.ctx, targetKey, target))
	defer context.AfterFunc(ctx, t.cancel)()
	stream, err := conn.NewStream(t.ctx, &relayService.Streams[0], tunnelMethod)
	if err == nil {
		err = stream.RecvMsg(new(wrapperspb.BytesValue))
	}
	if err != nil {
		t.cancel()
		return nil, fmt.Errorf("relay %s: %w", relay, err)
	}
	var inner net.Conn
	t.Conn, inner = net.Pipe()
	go func() {
		defer t.cancel()
		splice(stream, inner)
	}()
	return t, nil
}

// messageStream is either end of a gRPC stream.
type messageStream interface {
	SendMsg(m any) error
	RecvMsg(m any) error
}

// tunnelChunkBytes is the greatest size of a tunnel's messages.
const tunnelChunkBytes = 64 << 10

// splice copies bytes between a stream and a connection until either ends, and closes the connection. The caller then ends the
// stream. Errors are not returned, because both ends of the tunnel see any of them as a closed connection.
func splice(stream messageStream, conn net.Conn) {
	defer abort(conn)
	go func() {
		defer abort(conn)
		for {
			var chunk wrapperspb.BytesValue
			if stream.RecvMsg(&chunk) != nil {
				return
			}
			if _, err := conn.Write(chunk.Value); err != nil {
				return
			}
		}
	}()
	buf := make([]byte, tunnelChunkBytes) // SendMsg copies it
	for {
		n, err := conn.Read(buf)
		if n > 0 && stream.SendMsg(wrapperspb.Bytes(buf[:n])) != nil || err != nil {
			return
		}
	}
}
