package session_test

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/stretchr/testify/require"
)

// Statements whose type the default group lists as a background task run at low priority. Others keep their group's priority.
func TestBackgroundStatements(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "alter resource group `default` background = (task_types = 'br, lightning')")
	defer do(t, c, "alter resource group `default` background = null")
	s := serverOf(t).gw.NewSession()
	defer s.Close()
	for text, priority := range map[string]uint64{
		"backup database * to '/b'":         ast.LowPriorityValue,
		"restore table t from '/b'":         ast.LowPriorityValue,
		"import into t from '/f'":           ast.LowPriorityValue,
		"import into t from select 1":       ast.LowPriorityValue,
		"insert into t values (1)":          ast.MediumPriorityValue,
		"load data infile 'f' into table t": ast.MediumPriorityValue,
	} {
		got, err := s.PriorityOf(t.Context(), text)
		require.NoError(t, err, text)
		require.Equal(t, priority, got, text)
	}
}
