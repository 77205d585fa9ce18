package backuptask

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/ratelimit"
	"github.com/scree-db/scree/storage/kvclient"
)

// ServerOptions configures a Server.
type ServerOptions struct {
	Client    *kvclient.Client
	Locations Locations
	// Slots is the number of tasks that run at a time, for all jobs together.
	Slots int
	// Rate returns the bytes per second of all files together; 0 is unlimited.
	Rate   func() int64
	Logger *slog.Logger
}

// Server runs tasks in a store. It is safe for concurrent use.
type Server struct {
	ServerOptions
	slots  *semaphore.Weighted
	bucket ratelimit.Bucket
}

// Register adds a Server to a store's gRPC server.
func Register(to grpc.ServiceRegistrar, o ServerOptions) {
	s := &Server{ServerOptions: o, slots: semaphore.NewWeighted(int64(o.Slots))}
	desc := streamDesc
	desc.Handler = func(_ any, stream grpc.ServerStream) error { return s.serve(stream) }
	to.RegisterService(&grpc.ServiceDesc{ServiceName: service, HandlerType: (*any)(nil), Streams: []grpc.StreamDesc{desc}}, s)
}

func (s *Server) serve(stream grpc.ServerStream) error {
	first, err := channel.ReceiveFrame[order](stream)
	if err != nil {
		return err
	}
	o := &first.Header
	if o.Export == nil && o.Import == nil {
		return channel.SendFrame(stream, request{Op: opDone, Offer: s.offer(stream.Context(), o.Access)}, nil)
	}
	if err := o.check(); err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	c := &coordinator{server: s, stream: stream, replies: make(chan channel.Frame[reply], 1)}
	go func() { // ends with the stream
		defer cancel()
		c.receiveReplies(ctx)
	}()
	result, err := s.run(ctx, o, c)
	if err != nil {
		if ctx.Err() == nil {
			s.Logger.Warn("backup task failed", "file", o.FileName(), "err", err)
		}
		return status.Error(codes.Aborted, err.Error()) // the code of a call that the task has made would mislead the coordinator
	}
	return channel.SendFrame(stream, request{Op: opDone, Result: result}, nil)
}

// check confines a direct task to the data files of its backup, and to the kind of access that the caller proves.
func (o *order) check() error {
	switch name := o.FileName(); {
	case o.Export != nil && o.Import != nil:
		return errors.New("a task is either an export or an import")
	case o.Import != nil && o.Import.TS == 0:
		return errors.New("an import needs a timestamp")
	case o.Access == nil:
		return nil
	case o.Access.Write != (o.Export != nil):
		return errors.New("an export needs write access, and an import read access")
	case !strings.HasSuffix(name, FileSuffix) || strings.ContainsAny(name, `/\`):
		return errors.New("a task can only access the data files in its backup's directory")
	}
	return nil
}

// offerTimeout bounds the check of a location.
const offerTimeout = 5 * time.Second

func (s *Server) offer(ctx context.Context, a *Access) *Offer {
	offer := &Offer{Slots: s.Slots}
	if a == nil {
		return offer
	}
	ctx, cancel := context.WithTimeout(ctx, offerTimeout)
	defer cancel()
	if _, err := s.Locations.open(ctx, a); err != nil {
		offer.Refusal = err.Error()
	}
	return offer
}

func (s *Server) run(ctx context.Context, o *order, c *coordinator) (*Result, error) {
	if err := s.slots.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer s.slots.Release(1)
	job := c.job(ctx)
	if o.Access == nil {
		return o.Run(ctx, s.Client, job)
	}
	location, err := s.Locations.open(ctx, o.Access) // for each task, because a mount can disappear
	if err != nil {
		return nil, err
	}
	location = objectstore.Metered(location, c.account)
	if o.Access.Key != nil {
		if location, err = objectstore.WithObjectKey(location, o.Access.Key); err != nil {
			return nil, err
		}
	}
	job.Location = directLocation{location, c}
	result, err := o.Run(ctx, s.Client, job)
	if err != nil {
		return nil, err
	}
	result.Stored = c.traffic
	return result, c.settle(ctx)
}

// throttle blocks until the store's rate allows n more bytes.
func (s *Server) throttle(ctx context.Context, n int) error {
	rate := float64(s.Rate())
	if rate == 0 {
		return context.Cause(ctx)
	}
	return s.bucket.Wait(ctx, ratelimit.Limit{Rate: rate, Burst: chunkBytes}, float64(n))
}

// coordinator is a store's end of the stream of a task. Except for receiveReplies, it belongs to the task's goroutine.
type coordinator struct {
	server  *Server
	stream  channel.Stream
	replies chan channel.Frame[reply]

	pairs, bytes int64 // progress
	traffic      int64 // bytes of a direct task
	unreported   int   // the part of traffic that the coordinator's limits have not seen
}

// receiveReplies returns when the coordinator has closed its side or is gone.
func (c *coordinator) receiveReplies(ctx context.Context) {
	for {
		m, err := channel.ReceiveFrame[reply](c.stream)
		if err != nil {
			return
		}
		select {
		case c.replies <- m:
		case <-ctx.Done():
			return
		}
	}
}

func (c *coordinator) call(ctx context.Context, r request, payload []byte) (m channel.Frame[reply], err error) {
	r.Pairs, r.Bytes = c.pairs, c.bytes
	if err := channel.SendFrame(c.stream, r, payload); err != nil {
		return m, err
	}
	select {
	case m = <-c.replies:
		return m, nil
	case <-ctx.Done():
		return m, context.Cause(ctx)
	}
}

// job returns the Job of a relayed task.
func (c *coordinator) job(ctx context.Context) Job {
	return Job{
		Location: relayedLocation{c},
		Changes:  func() (io.ReadCloser, error) { return &relayedFile{ctx: ctx, c: c, op: opChanges}, nil },
		Rule: func(key, val []byte) (Rule, error) {
			m, err := c.call(ctx, request{Op: opRule, Key: key}, val)
			return m.Header.Rule, err
		},
		Progress: func(pairs, bytes int64) { c.pairs, c.bytes = pairs, bytes },
	}
}

// account subjects n bytes of a direct task to the limits of the store and of the coordinator.
func (c *coordinator) account(ctx context.Context, n int) error {
	c.traffic += int64(n)
	if c.unreported += n; c.unreported < chunkBytes {
		return context.Cause(ctx)
	}
	return c.settle(ctx)
}

func (c *coordinator) settle(ctx context.Context) error {
	n := c.unreported
	c.unreported = 0
	if err := c.server.throttle(ctx, n); err != nil {
		return err
	}
	_, err := c.call(ctx, request{Op: opPace, Size: n}, nil)
	return err
}

// directLocation completes a file only if the coordinator still waits for it.
type directLocation struct {
	objectstore.Store
	c *coordinator
}

// Put implements Location.
func (l directLocation) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	return l.Store.Put(ctx, name, func(out io.Writer) error {
		if err := write(out); err != nil {
			return err
		}
		return l.c.settle(ctx)
	})
}

// relayedLocation has one file, which the coordinator reads or writes.
type relayedLocation struct{ c *coordinator }

// Get implements Location.
func (l relayedLocation) Get(ctx context.Context, _ string) (io.ReadCloser, error) {
	return &relayedFile{ctx: ctx, c: l.c, op: opRead}, nil
}

// Put implements Location. The coordinator completes the file when the task is done.
func (l relayedLocation) Put(ctx context.Context, _ string, write func(io.Writer) error) error {
	return write(&relayedFile{ctx: ctx, c: l.c, op: opWrite})
}

// relayedFile is read or written by requests with the operation op.
type relayedFile struct {
	ctx  context.Context
	c    *coordinator
	op   string
	rest []byte // of the last chunk read
}

// Write implements io.Writer.
func (f *relayedFile) Write(p []byte) (int, error) {
	if err := f.c.server.throttle(f.ctx, len(p)); err != nil {
		return 0, err
	}
	if _, err := f.c.call(f.ctx, request{Op: f.op}, p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Read implements io.Reader.
func (f *relayedFile) Read(p []byte) (int, error) {
	if len(f.rest) == 0 {
		m, err := f.c.call(f.ctx, request{Op: f.op}, nil)
		if err != nil {
			return 0, err
		}
		if f.rest = m.Payload; len(f.rest) == 0 {
			return 0, io.EOF
		}
		if err := f.c.server.throttle(f.ctx, len(f.rest)); err != nil {
			return 0, err
		}
	}
	n := copy(p, f.rest)
	f.rest = f.rest[n:]
	return n, nil
}

// Close implements io.Closer.
func (f *relayedFile) Close() error { return nil }
