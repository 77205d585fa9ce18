package kvservice

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

type request interface{ GetContext() *kvrpcpb.Context }

// call runs the command that req belongs to.
func call[R any](ctx context.Context, s *Service, req any) (*R, error) {
	resp, err := s.run(ctx, byRequest[reflect.TypeOf(req)], req)
	if err != nil {
		return nil, err
	}
	return resp.(*R), nil
}

// run checks who a request is for, runs its command, and puts errors into the response that have a place there.
func (s *Service) run(outer context.Context, c *command, req any) (resp any, err error) {
	var pb *kvrpcpb.Context
	if r, ok := req.(request); ok {
		pb = r.GetContext()
	}
	if err := s.check(pb); err != nil {
		return nil, err
	}
	if err := s.d.Guard.Check(outer, c.path, req); err != nil {
		return c.deny(err.Error())
	}
	if c.transactional {
		if text := s.refused(req.(request)); text != "" {
			return c.refuse(text)
		}
		if err := s.checkFutureTS(outer, req); err != nil {
			if resp := s.refuseStaleRead(outer, c, pb, req); resp != nil {
				return resp, nil
			}
			return c.deny(err.Error())
		}
	}
	ctx := outer
	if ms := pb.GetMaxExecutionDurationMs(); ms > 0 && !c.hasDeadline {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(ms)*time.Millisecond)
		defer cancel()
	}
	begin := time.Now()
	if c.transactional && s.d.Coprocessor != nil {
		s.d.Coprocessor.NoteRequest(pb, begin)
	}
	resp, err = c.run(s, ctx, req)
	s.metrics.of(c).done(begin, err == nil && succeeded(resp))
	if err == nil {
		s.recordLoad(c, req, resp)
		return resp, nil
	}
	if pb := regionError(outer, err); pb != nil {
		if resp := c.regionError(pb); resp != nil {
			return resp, nil
		}
	}
	if outer.Err() == nil {
		s.d.Logger.Warn("request failed", "method", c.method, "access", c.access, "err", err)
	}
	if errors.Is(err, mvcc.ErrCorrupt) { // all replicas have the same records, so the client must not retry
		return c.refuse(err.Error())
	}
	return nil, err
}

// check refuses requests for another cluster.
func (s *Service) check(c *kvrpcpb.Context) error {
	if id := c.GetClusterId(); id != 0 && id != s.d.ClusterID {
		return status.Errorf(codes.InvalidArgument, "cluster id mismatch, request: %d, store: %d", id, s.d.ClusterID)
	}
	return nil
}

// regionError is what err is in a response, nil if it has no place there.
func regionError(outer context.Context, err error) *errorpb.Error {
	var region *storage.RegionError
	switch {
	case errors.Is(err, storage.ErrUndetermined):
		return nil
	case errors.As(err, &region):
		return region.Pb
	case errors.Is(err, context.DeadlineExceeded) && outer.Err() == nil:
		return &errorpb.Error{Message: "Deadline is exceeded"}
	}
	return nil
}

// regionError makes a response of a region error; nil if the command has no place for one.
func (c *command) regionError(pb *errorpb.Error) any {
	resp := reflect.New(c.response.Elem())
	field := resp.Elem().FieldByName("RegionError")
	if !field.IsValid() {
		return nil
	}
	field.Set(reflect.ValueOf(pb))
	return resp.Interface()
}

// deny tells a client that it has no right to a request. Raw scans have room for that in their pairs alone, which clients take for data without
// looking: there it is a region error, which they repeat for a while, and then show.
func (c *command) deny(text string) (any, error) {
	resp, err := c.refuse(text)
	if err == nil {
		return resp, nil
	}
	if resp := c.regionError(&errorpb.Error{Message: text}); resp != nil {
		return resp, nil
	}
	return nil, err
}

// refuse puts a text into the place where a response has room for it. Where there is none, the call fails.
func (c *command) refuse(text string) (any, error) {
	resp := reflect.New(c.response.Elem())
	for _, name := range []string{"Error", "Errors", "OtherError"} {
		field := resp.Elem().FieldByName(name)
		if !field.IsValid() {
			continue
		}
		switch place := field.Addr().Interface().(type) {
		case *string:
			*place = text
		case **kvrpcpb.KeyError:
			*place = &kvrpcpb.KeyError{Abort: text}
		case *[]*kvrpcpb.KeyError:
			*place = []*kvrpcpb.KeyError{{Abort: text}}
		default:
			continue
		}
		return resp.Interface(), nil
	}
	return nil, status.Error(codes.InvalidArgument, text)
}

// batchForm is how a command stands in a batch: its response is wrapped in a type of its own, as its request is.
type batchForm struct {
	command  *command
	response reflect.Type
}

// batchForms finds commands by the types that wrap their requests.
var batchForms = findBatchForms(byRequest)

func findBatchForms(byRequest map[reflect.Type]*command) map[reflect.Type]batchForm {
	forms := make(map[reflect.Type]batchForm)
	wrappers := make(map[reflect.Type]reflect.Type) // of responses
	for _, w := range (*tikvpb.BatchCommandsResponse_Response)(nil).XXX_OneofWrappers() {
		t := reflect.TypeOf(w).Elem()
		wrappers[t.Field(0).Type] = t
	}
	for _, w := range (*tikvpb.BatchCommandsRequest_Request)(nil).XXX_OneofWrappers() {
		t := reflect.TypeOf(w)
		if c := byRequest[t.Elem().Field(0).Type]; c != nil {
			forms[t] = batchForm{c, wrappers[c.response]}
		}
	}
	return forms
}

// command runs one entry of a batch. A command that this store does not have is answered with an empty response, which
// fails that call alone.
func (s *Service) command(ctx context.Context, req *tikvpb.BatchCommandsRequest_Request) (*tikvpb.BatchCommandsResponse_Response, error) {
	out := new(tikvpb.BatchCommandsResponse_Response)
	form, ok := batchForms[reflect.TypeOf(req.GetCmd())]
	if !ok {
		return out, fmt.Errorf("command %T is not supported", req.GetCmd())
	}
	resp, err := s.run(ctx, form.command, reflect.ValueOf(req.Cmd).Elem().Field(0).Interface())
	if err != nil {
		return out, err
	}
	wrapped := reflect.New(form.response)
	wrapped.Elem().Field(0).Set(reflect.ValueOf(resp))
	reflect.ValueOf(out).Elem().Field(0).Set(wrapped)
	return out, nil
}
