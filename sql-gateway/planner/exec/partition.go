package exec

import (
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/access"
)

// readPerPartition sends one request per partition and concatenates the results. A limit in the pushed plan then applies to each
// partition separately.
func (o *opener) readPerPartition(req *ReadRequest) (executor.Operator, error) {
	var parts []executor.Operator
	for _, ranges := range access.ByTable(req.Ranges) {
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
