package maintenance

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// Inconsistency is the first thing that CHECK TABLE finds wrong with the tables, empty if there is none.
func Inconsistency(ctx context.Context, s Session, names []*ast.TableName) (string, error) {
	for _, name := range names {
		t, err := s.Table(name.Schema.O, name.Name.O)
		if err != nil {
			return "", err
		}
		lines, err := check(ctx, s, t)
		if err != nil {
			return "", err
		}
		if lines[0] != done {
			return lines[0].text, nil
		}
	}
	return "", nil
}
