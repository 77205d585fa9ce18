package backfill

import (
	"context"
	"errors"
	"io"
	"sync"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/storage/kvclient"
)

// ServerOptions configures the service of a store.
type ServerOptions struct {
	Stores
	Client  *kvclient.Client
	StoreID uint64
	// Slots is the number of scans that run at a time, for all jobs together.
	Slots int
	Space dml.SortSpace
}

// server holds the workers of a store. It is safe for concurrent use.
type server struct {
	ServerOptions
	slots *semaphore.Weighted

	mu      sync.Mutex // guards workers
	workers map[string]*worker
}

// Register adds the service to a store's gRPC server. Only the cluster's own processes may be allowed to call it.
func Register(to grpc.ServiceRegistrar, o ServerOptions) {
	s := &server{ServerOptions: o, slots: semaphore.NewWeighted(int64(o.Slots)), workers: make(map[string]*worker)}
	desc := streamDesc
	desc.Handler = func(_ any, stream grpc.ServerStream) error {
		return statusOf(executor.Guarded(func() error { return s.serve(stream) }))
	}
	to.RegisterService(&grpc.ServiceDesc{ServiceName: service, HandlerType: (*any)(nil), Streams: []grpc.StreamDesc{desc}}, s)
}

// refusal is an error that another attempt in the stores would repeat.
type refusal struct{ error }

// statusOf returns FailedPrecondition for refusals and SQL errors, and Aborted for other errors. The code of a call that the worker
// has made would mislead the gateway.
func statusOf(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.As(err, new(refusal)), errors.As(err, new(*value.Error)):
		return status.Error(codes.FailedPrecondition, err.Error())
	}
	return status.Error(codes.Aborted, err.Error())
}

func (s *server) serve(stream grpc.ServerStream) error {
	f, err := channel.ReceiveFrame[request](stream)
	if err != nil {
		return err
	}
	if f.Header.Op == opOpen {
		return s.host(stream, &f.Header)
	}
	w := s.enter(f.Header.Worker)
	if w == nil {
		return errors.New("the backfill has ended in this store")
	}
	defer w.calls.Done()
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	defer context.AfterFunc(w.ctx, cancel)()
	answer, err := w.run(ctx, &f.Header, f.Payload)
	if err != nil {
		return err
	}
	return channel.SendFrame(stream, answer, nil)
}

// enter counts a call of a worker and returns the worker, or nil if there is none.
func (s *server) enter(name string) *worker {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := s.workers[name]
	if w != nil {
		w.calls.Add(1)
	}
	return w
}

// host keeps a worker until the gateway closes its side of the stream or is gone.
func (s *server) host(stream grpc.ServerStream, r *request) error {
	if r.Conversion == nil {
		return refusal{errors.New("the request has no conversion")}
	}
	if !s.Client.Features().IsFinalized() {
		return refusal{errors.New("the upgrade to the store's release is not finalized")}
	}
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	w, err := s.newWorker(ctx, r.Worker, r.Conversion)
	if err != nil {
		return err
	}
	if !s.add(w) {
		return errors.New("the backfill runs in this store already")
	}
	defer func() {
		s.remove(w)
		cancel()
		w.calls.Wait()
		if closeErr := w.part.close(); closeErr != nil {
			s.Logger.Warn("cannot remove the temporary files of a DDL job", "job", r.Conversion.Job.ID, "err", closeErr)
		}
	}()
	if err := channel.SendFrame(stream, reply{Slots: s.Slots}, nil); err != nil {
		return err
	}
	if _, err := channel.ReceiveFrame[request](stream); !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

func (s *server) add(w *worker) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.workers[w.name] != nil {
		return false
	}
	s.workers[w.name] = w
	return true
}

func (s *server) remove(w *worker) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.workers, w.name)
}
