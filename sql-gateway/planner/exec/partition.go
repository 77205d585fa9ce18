package exec

import (
	"errors"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/storage/kvclient"
)

// readApart sends one request per partition, or per run of the path, and concatenates the results. A limit in the pushed plan then
// applies to each of them separately.
func (o *opener) readApart(p *physical.Reader, req *ReadRequest) (executor.Operator, error) {
	groups, err := o.rangesApart(p.Scan.Path, req.Ranges)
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

// rangesApart divides the ranges of a path into those of each request.
func (o *opener) rangesApart(path *access.Path, ranges []kvclient.KeyRange) ([][]kvclient.KeyRange, error) {
	if path.Pruning != nil {
		return access.ByTable(ranges), nil
	}
	groups, ok := o.bindPath(path).Runs(ranges)
	if !ok { // the planner has checked that the ranges are exact
		return nil, errors.New("planner: a value of an ordered IN list has no key")
	}
	return groups, nil
}
