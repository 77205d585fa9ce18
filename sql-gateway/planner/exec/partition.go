package exec

import (
	"errors"
	"slices"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/storage/kvclient"
)

// readApart sends one request per partition, or per run of the path, and concatenates the results. A limit in the pushed plan then
// applies to each of them separately.
func (o *opener) readApart(p *physical.Reader, req *ReadRequest) (executor.Operator, error) {
	groups, err := o.requestRanges(p, req)
	if err != nil {
		return nil, err
	}
	var parts []executor.Operator
	for _, ranges := range groups {
		one := *req
		one.Ranges, one.Records = ranges, nil
		op, err := o.rt.Read(o.ctx, &one)
		if err != nil {
			for _, p := range parts {
				_ = p.Close() // report the first error
			}
			return nil, err
		}
		parts = append(parts, op)
	}
	return executor.NewUnion(req.Fields, parts...), nil
}

// requestRanges divides the ranges of a reader into those of its requests, in their order. Execution and EXPLAIN share it, so that
// the printed requests return the rows that the gateway receives.
func (o *opener) requestRanges(p *physical.Reader, req *ReadRequest) ([][]kvclient.KeyRange, error) {
	switch path := p.Scan.Path; {
	case p.Apart && path.Pruning != nil:
		return access.ByTable(req.Ranges), nil
	case p.Apart:
		runs, ok := o.bindPath(path).Runs(req.Ranges)
		if !ok { // the planner has checked that the ranges are exact
			return nil, errors.New("planner: a value of an ordered IN list has no key")
		}
		return runs, nil
	case p.ReadsHalves():
		halves := o.bindPath(path).Halves(req.Ranges)
		if req.Desc {
			slices.Reverse(halves)
		}
		return halves, nil
	}
	return [][]kvclient.KeyRange{req.Ranges}, nil
}
