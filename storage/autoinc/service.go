package autoinc

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/storage/kvclient"
)

// requestsMax bounds the requests in one message.
const requestsMax = 4096

// Remote sends a message to Service.Serve in the process of the leading placement driver, and waits for one to be elected.
type Remote func(ctx context.Context, message []byte) ([]byte, error)

// Service is one process's part in the protocol. It has an Owner during each term of the process's placement driver, and routes
// the requests of its gateway. The zero value is ready for BeginTerm and Serve. It is safe for concurrent use.
type Service struct {
	mu       sync.RWMutex
	options  Options
	remote   Remote
	term     *Term  // nil unless the process leads
	owner    *Owner // nil unless the process leads, and the service is running
	running  bool   // from Start to Close
	draining bool
}

// Start connects the service with the cluster. Until then, it is not the owner.
func (s *Service) Start(o Options, remote Remote) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.options, s.remote, s.running = o, remote, true
	s.startOwner()
}

// BeginTerm makes this process the owner. The previous term must have ended.
func (s *Service) BeginTerm(term Term) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.term = &term
	s.startOwner()
}

// startOwner requires mu.
func (s *Service) startOwner() {
	if s.term == nil || !s.running {
		return
	}
	if s.owner = NewOwner(s.options, *s.term); s.draining {
		s.owner.holdNoSpares()
	}
}

// EndTerm closes the term's Owner. To return its spare values, that needs a valid term and timestamps.
func (s *Service) EndTerm(ctx context.Context) error {
	s.mu.Lock()
	owner := s.owner
	s.term, s.owner = nil, nil
	s.mu.Unlock()
	if owner == nil {
		return nil
	}
	return owner.Close(ctx)
}

// Drain is Owner.Drain for this term and all later ones. It is the first step of a stop, while the stores still serve.
func (s *Service) Drain(ctx context.Context) error {
	s.mu.Lock()
	owner := s.owner
	s.draining = true
	s.mu.Unlock()
	if owner == nil {
		return nil
	}
	return owner.Drain(ctx)
}

// Close ends the use of Options.Client. The process is never the owner again.
func (s *Service) Close(ctx context.Context) error {
	s.mu.Lock()
	owner := s.owner
	s.running = false
	s.mu.Unlock()
	if owner == nil {
		return nil
	}
	return owner.Close(ctx)
}

func (s *Service) current() (*Owner, Remote) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.owner, s.remote
}

// Do has the owner serve a request, wherever that runs. It requires Start. See Failure for its errors.
func (s *Service) Do(ctx context.Context, r Request) (uint64, error) {
	var result [1]uint64
	err := s.route(ctx, []Request{r}, result[:])
	return result[0], err
}

// Peek is Do for requests that only read, one for each of the tables.
func (s *Service) Peek(ctx context.Context, schema int64, tables []int64) ([]uint64, error) {
	results, done := make([]uint64, len(tables)), 0
	for chunk := range slices.Chunk(tables, requestsMax) {
		requests := make([]Request, len(chunk))
		for i, table := range chunk {
			requests[i] = Request{Table: table, Schema: schema}
		}
		if err := s.route(ctx, requests, results[done:done+len(chunk)]); err != nil {
			return nil, err
		}
		done += len(chunk)
	}
	return results, nil
}

func (s *Service) route(ctx context.Context, requests []Request, results []uint64) error {
	defer waits.Enter(ctx, waits.Timestamp).Leave()
	owner, remote := s.current()
	if err := owner.doAll(ctx, requests, results); !errors.Is(err, ErrNotOwner) {
		return err
	}
	response, err := remote(ctx, encodeRequests(requests))
	switch {
	case err == nil:
		return decodeResults(response, results)
	case ctx.Err() != nil:
		return context.Cause(ctx)
	}
	return err
}

// doAll serves requests in turn. o may be nil.
func (o *Owner) doAll(ctx context.Context, requests []Request, results []uint64) (err error) {
	if o == nil {
		return ErrNotOwner
	}
	for i := 0; i < len(requests) && err == nil; i++ {
		results[i], err = o.Do(ctx, requests[i])
	}
	return err
}

// Serve answers the message of a Remote. Its errors are ErrNotOwner, and gRPC statuses.
func (s *Service) Serve(ctx context.Context, message []byte) ([]byte, error) {
	requests, err := decodeRequests(message)
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	owner, _ := s.current()
	results := make([]uint64, len(requests))
	switch err := owner.doAll(ctx, requests, results); {
	case errors.Is(err, ErrNotOwner):
		return nil, err
	case err != nil:
		return nil, status.Error(Failure(err), err.Error())
	}
	response := make([]byte, 0, len(results)*resultBytes)
	for _, v := range results {
		response = binary.BigEndian.AppendUint64(response, v)
	}
	return response, nil
}

// The kinds of failure. They are the gRPC codes under which an owner's errors reach other processes.
const (
	Exhausted   = codes.OutOfRange
	DiskFull    = codes.FailedPrecondition
	StoreFailed = codes.Aborted     // the owner cannot read or write the counter
	Unreachable = codes.Unavailable // no owner has answered
)

// Failure classifies an error of Service.Do, in the same way whether the owner runs in this process or in another.
func Failure(err error) codes.Code {
	switch {
	case errors.Is(err, ErrExhausted):
		return Exhausted
	case errors.As(err, new(*kvclient.DiskFullError)):
		return DiskFull
	case errors.As(err, new(*kvclient.PlacementTimeoutError)):
		return Unreachable
	}
	if s, ok := err.(interface{ GRPCStatus() *status.Status }); ok {
		if code := s.GRPCStatus().Code(); code == Exhausted || code == DiskFull || code == StoreFailed {
			return code
		}
		return Unreachable
	}
	return StoreFailed
}
