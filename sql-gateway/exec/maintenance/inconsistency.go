package maintenance

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// Inconsistency returns the first problem that CHECK TABLE finds in the named tables, or "" if there is none.
func Inconsistency(ctx context.Context, s Session, names []*ast.TableName) (string, error) {
	for _, name := range names {
		t, err := s.Table(name)
		if err != nil {
			return "", err
		}
		lines, err := check(ctx, s, t)
		if err != nil {
			return "", err
		}
		if lines[0] != statusOK {
			return lines[0].text, nil
		}
	}
	return "", nil
}
