package wire

import "context"

// This file implements the commands of replicas and other binary log readers.

// Replica identifies a binary log reader, as it registers itself.
type Replica struct {
	Server uint32 // server_id
	Host   string
	Port   uint16
}

// Flags of DumpRequest.
const (
	DumpNonBlocking = 0x01 // end the dump at the end of the log instead of waiting
	DumpHeartbeatV2 = 0x02 // the reader accepts version 2 heartbeat events
)

// DumpRequest is a request to stream the binary log from a starting point.
type DumpRequest struct {
	Server   uint32 // the reader's server_id
	Flags    uint16
	File     string
	Position uint64
	// GTIDs is the set of transactions that the reader already has, in MySQL's binary encoding. If it is nil, File and Position
	// apply.
	GTIDs []byte
}

// registerReplica handles COM_REGISTER_SLAVE:
//
//	server_id u32 | host, user, password: length u8, text | port u16 | rank u32 | source's server_id u32
func (c *Conn) registerReplica(ctx context.Context, arg []byte) error {
	in := cursor{b: arg}
	r := Replica{Server: in.uint32(), Host: string(in.take(int(in.uint8())))}
	for range 2 {
		in.take(int(in.uint8()))
	}
	r.Port = in.uint16()
	in.take(8)
	if err := in.err(); err != nil {
		return err
	}
	return c.done(c.session.RegisterReplica(ctx, r))
}

// dump handles COM_BINLOG_DUMP:
//
//	position u32 | flags u16 | server_id u32 | file
func (c *Conn) dump(ctx context.Context, arg []byte) error {
	in := cursor{b: arg}
	req := DumpRequest{Position: uint64(in.uint32()), Flags: in.uint16(), Server: in.uint32()}
	if err := in.err(); err != nil {
		return err
	}
	req.File = string(trimNul(in.b))
	return c.serveDump(ctx, &req)
}

// dumpByGTID handles COM_BINLOG_DUMP_GTID:
//
//	flags u16 | server_id u32 | length u32, file | position u64 | length u32, GTIDs
func (c *Conn) dumpByGTID(ctx context.Context, arg []byte) error {
	in := cursor{b: arg}
	req := DumpRequest{Flags: in.uint16(), Server: in.uint32()}
	req.File = string(trimNul(in.take(int(in.uint32()))))
	req.Position = in.uint64()
	req.GTIDs = append([]byte{}, in.take(int(in.uint32()))...)
	if err := in.err(); err != nil {
		return err
	}
	return c.serveDump(ctx, &req)
}

func (c *Conn) serveDump(ctx context.Context, req *DumpRequest) error {
	if err := c.session.DumpBinaryLog(ctx, req, &EventWriter{c}); err != nil {
		return err
	}
	return c.sendEOF(0, 0)
}

// EventWriter sends events of the binary log.
type EventWriter struct{ c *Conn }

// Send sends an event. It may buffer the event until Flush is called.
func (w *EventWriter) Send(event []byte) error {
	w.c.io.begin()
	w.c.io.out = append(append(w.c.io.out, 0), event...)
	return stream(w.c.io.end())
}

// Flush writes the buffered events to the reader.
func (w *EventWriter) Flush() error { return stream(w.c.io.flush()) }
