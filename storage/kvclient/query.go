package kvclient

import (
	"bytes"
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/errorpb"

	"github.com/scree-db/scree/internal/inline"
)

// Task is the part of a coprocessor request that one region answers.
type Task struct {
	Region *Region
	Ranges []KeyRange
}

// Tasks cuts ascending, disjoint ranges by region, in key order.
func (c *Client) Tasks(ctx context.Context, bo *Backoff, ranges []KeyRange) ([]Task, error) {
	var out []Task
	for _, rest := range ranges {
		for {
			r, err := c.taskRegion(ctx, bo, out, rest)
			if err != nil {
				return nil, err
			}
			if n := len(out); n == 0 || out[n-1].Region != r {
				out = append(out, Task{Region: r})
			}
			part := rest.intersect(r.Range)
			last := &out[len(out)-1]
			last.Ranges = append(last.Ranges, part)
			if len(part.End) == 0 || bytes.Equal(part.End, rest.End) {
				break
			}
			rest.Start = part.End
		}
	}
	return out, nil
}

// taskRegion saves the look-up where many small ranges lie in one region.
func (c *Client) taskRegion(ctx context.Context, bo *Backoff, tasks []Task, rest KeyRange) (*Region, error) {
	if n := len(tasks); n > 0 && tasks[n-1].Region.Range.contains(rest.Start) {
		return tasks[n-1].Region, nil
	}
	return c.regions.locateFirst(ctx, bo, rest)
}

// NewBackoff returns the budget of one read.
func (c *Client) NewBackoff() *Backoff { return c.newBackoff(c.opts.ReadBudget) }

// Concurrency is the number of region requests that one operation should have in flight.
func (c *Client) Concurrency() int { return c.opts.Concurrency }

// Call sends a coprocessor request to a store. delivered says that rows of the answer are out: then the request is not sent again
// unless the response's range says how far they go. An error that trying again cannot mend is marked with Permanent.
type Call func(ctx context.Context, st Store, req *coprocessor.Request) (resp *coprocessor.Response, delivered bool, err error)

// Query sends req, whose context, ranges and timestamp it fills, to the region of t by way of call. rest are the ranges that have
// still to be cut anew and asked for, if there are any: the region changed, a lock had to be dealt with, or the store went away. What
// has been delivered is not in them.
func (s *Snapshot) Query(ctx context.Context, bo *Backoff, t Task, req *coprocessor.Request, call Call) (resp *coprocessor.Response, rest []KeyRange, err error) {
	rest = t.Ranges
	done, err := s.sendTo(ctx, bo, t.Region, func(st Store, r *Region) (*errorpb.Error, error) {
		req.Context, req.StartTs = s.context(r), s.ts
		req.Ranges = copRanges(rest)
		var delivered bool
		var err error
		resp, delivered, err = call(r.readContext(ctx), st, req)
		broken := brokenBy(resp, err)
		switch {
		case isPermanent(err):
			return nil, err
		case err != nil && ctx.Err() != nil:
			return nil, permanent{context.Cause(ctx)}
		case broken != nil && delivered && resp.GetRange() == nil: // asking again would repeat rows that are out
			return nil, permanent{&RegionUnavailableError{Key: rest[0].Start, Cause: broken}}
		case broken != nil && delivered:
			rest = without(rest, resp.Range)
		}
		return r.refusal(resp.GetRegionError(), resp.GetLocked() != nil && !delivered), err
	})
	switch {
	case err != nil:
		return nil, nil, unavailable(t.Ranges[0].Start, err)
	case len(rest) == 0, done && resp.Locked == nil:
		return resp, nil, copError(resp)
	case done:
		return nil, rest, s.Resolve(ctx, bo, resp.Locked)
	}
	return nil, rest, nil
}

// brokenBy tells why an answer is not whole, nil if it is.
func brokenBy(resp *coprocessor.Response, err error) error {
	switch {
	case err != nil:
		return err
	case resp.RegionError != nil:
		return errors.New(resp.RegionError.String())
	case resp.Locked != nil:
		return errors.New(resp.Locked.String())
	}
	return nil
}

// without is what of ascending ranges lies outside of an interval.
func without(ranges []KeyRange, done *coprocessor.KeyRange) (rest []KeyRange) {
	for _, r := range ranges {
		before, behind := r, r
		if len(before.End) == 0 || bytes.Compare(before.End, done.Start) > 0 {
			before.End = done.Start
		}
		if bytes.Compare(behind.Start, done.End) < 0 {
			behind.Start = done.End
		}
		if bytes.Compare(before.Start, before.End) < 0 {
			rest = append(rest, before)
		}
		if len(done.End) > 0 && (len(behind.End) == 0 || bytes.Compare(behind.Start, behind.End) < 0) {
			rest = append(rest, behind)
		}
	}
	return rest
}

func copError(resp *coprocessor.Response) error {
	if resp.OtherError != "" {
		return textError(resp.OtherError, "")
	}
	return nil
}

func copRanges(ranges []KeyRange) []*coprocessor.KeyRange {
	one := new(struct {
		all [1]coprocessor.KeyRange
		out [1]*coprocessor.KeyRange
	})
	all, out := inline.Make(one.all[:], len(ranges)), inline.Make(one.out[:], len(ranges))
	for i, r := range ranges {
		all[i] = coprocessor.KeyRange{Start: r.Start, End: r.End}
		out[i] = &all[i]
	}
	return out
}
