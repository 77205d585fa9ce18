package channel

import (
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
)

// passthrough is the scheme of targets that gRPC hands to the dialer as they are.
const passthrough = "passthrough:///"

// The channel of the store protocol: both ends ping every 10 s and wait 3 s, see also LivenessOptions; messages have no limit of
// their own.
const (
	pingEvery    = 10 * time.Second
	pingTimeout  = 3 * time.Second
	messageMax   = math.MaxInt32
	windowBytes  = 2 << 20
	bufferBytes  = 128 << 10
	redialAtMost = time.Second
	// connectTimeout bounds an attempt to connect, which calls wait for.
	connectTimeout = 1500 * time.Millisecond
	// streamWorkers run calls one after another, so that the stack that a call needs is grown once. Calls that find them all
	// busy get a goroutine of their own.
	streamWorkers = 128
)

// ServerOptions are those of a store's gRPC server.
func ServerOptions() []grpc.ServerOption {
	return append(ServerKeepalive(),
		grpc.ForceServerCodecV2(Codec()),
		grpc.NumStreamWorkers(streamWorkers),
		grpc.MaxRecvMsgSize(messageMax),
		grpc.MaxSendMsgSize(messageMax),
		grpc.InitialWindowSize(windowBytes),
		grpc.InitialConnWindowSize(windowBytes),
		grpc.ReadBufferSize(bufferBytes),
		grpc.WriteBufferSize(bufferBytes),
	)
}

// ServerKeepalive has a gRPC server close connections to clients that have fallen silent, and lets clients ping it: those of TiKV
// do so every 10 s, some of them without open calls.
func ServerKeepalive() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Second, PermitWithoutStream: true}),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: pingEvery, Timeout: pingTimeout}),
	}
}

// storeOptions returns the options of a connection to a store, except those for liveness.
func storeOptions() []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(
			grpc.ForceCodecV2(Codec()), grpc.MaxCallRecvMsgSize(messageMax), grpc.MaxCallSendMsgSize(messageMax),
		),
		grpc.WithInitialWindowSize(windowBytes),
		grpc.WithInitialConnWindowSize(windowBytes),
		grpc.WithReadBufferSize(bufferBytes),
		grpc.WithWriteBufferSize(bufferBytes),
		ConnectParams(),
	}
}

// ConnectParams bound attempts to connect, and the pauses between them.
func ConnectParams() grpc.DialOption {
	return grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: redialAtMost},
		MinConnectTimeout: connectTimeout,
	})
}

// Dial returns a connection to the store at addr, host:port. It connects with the first call on it. Options override the defaults.
func Dial(addr string, options ...grpc.DialOption) (*grpc.ClientConn, error) {
	return newClient(addr, LivenessOptions(), options)
}

func newClient(addr string, liveness, options []grpc.DialOption) (*grpc.ClientConn, error) {
	conn, err := grpc.NewClient(passthrough+addr, slices.Concat(liveness, storeOptions(), options)...)
	if err != nil {
		return nil, fmt.Errorf("dial store %s: %w", addr, err)
	}
	return conn, nil
}
