package mux

import (
	"cmp"
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"
)

// Decoder decodes a request into a message.
type Decoder func(message any) error

// Tracker counts the calls in progress. End is called if Begin has returned true.
type Tracker interface {
	Begin() bool
	End()
}

// ServerOptions configure a Server.
type ServerOptions struct {
	// ClusterID, if not 0, is compared with the one that a client names.
	ClusterID uint64
	// Calls may be nil.
	Calls Tracker

	tick time.Duration // 0: defaultTick
}

// Server serves multiplexed connections. Methods are registered before the first connection; after that it is safe for concurrent
// use. It does not authorize single calls, so its owner must admit only clients with full access.
type Server struct {
	opts     ServerOptions
	names    []string
	handlers []handler
	workers  workerPool
	ctx      context.Context // done when the server is closed
	cancel   context.CancelFunc

	mu    sync.Mutex // orders the start of connections and Close
	conns sync.WaitGroup
}

// handler has one of its functions.
type handler struct {
	unary  func(ctx context.Context, decode Decoder) (resp any, err error)
	stream func(stream grpc.ServerStream) error
	oneWay func(decode Decoder) error
	inline bool
}

// NewServer returns a server without methods. The caller closes it.
func NewServer(o ServerOptions) *Server {
	o.tick = cmp.Or(o.tick, defaultTick)
	s := &Server{opts: o}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Close ends all connections, cancels the calls in progress and waits for their handlers.
func (s *Server) Close() {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.conns.Wait()
	s.workers.close()
}

func (s *Server) register(name string, h handler) {
	s.names, s.handlers = append(s.names, name), append(s.handlers, h)
}

// HandleUnary registers a unary method. Its calls run concurrently.
func (s *Server) HandleUnary(name string, handle func(ctx context.Context, decode Decoder) (resp any, err error)) {
	s.register(name, handler{unary: handle})
}

// HandleInline registers a unary method that the connection's reader runs itself. The connection stalls while it blocks.
func (s *Server) HandleInline(name string, handle func(ctx context.Context, decode Decoder) (resp any, err error)) {
	s.register(name, handler{unary: handle, inline: true})
}

// HandleStream registers a method with one request and a stream of responses. It cannot send headers.
func (s *Server) HandleStream(name string, handle func(stream grpc.ServerStream) error) {
	s.register(name, handler{stream: handle})
}

// HandleOneWay registers the receiver of Method.Send. It must not block. An error ends the connection.
func (s *Server) HandleOneWay(name string, handle func(decode Decoder) error) {
	s.register(name, handler{oneWay: handle})
}

// idleWorkersMax bounds the goroutines that wait for calls.
const idleWorkersMax = 128

// workerPool runs calls on reused goroutines, whose stacks have already grown. The most recently used goroutine goes first.
type workerPool struct {
	mu     sync.Mutex
	idle   []chan *serverCall
	closed bool
}

func (p *workerPool) run(call *serverCall) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := len(p.idle) - 1
	if last < 0 {
		go p.work(call)
		return
	}
	p.idle[last] <- call
	p.idle = p.idle[:last]
}

func (p *workerPool) work(call *serverCall) {
	for next := make(chan *serverCall, 1); call != nil; call = <-next {
		call.run()
		if !p.park(next) {
			return
		}
	}
}

func (p *workerPool) park(worker chan *serverCall) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || len(p.idle) == idleWorkersMax {
		return false
	}
	p.idle = append(p.idle, worker)
	return true
}

func (p *workerPool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, worker := range p.idle {
		close(worker)
	}
	p.idle, p.closed = nil, true
}
