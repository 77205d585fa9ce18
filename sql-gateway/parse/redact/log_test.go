package redact

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

type raised string

func (r raised) Error() string   { return string(r) }
func (raised) MySQLCode() uint16 { return 1644 }

// A log keeps the form of statements and the causes of errors, but no values.
func TestLogger(t *testing.T) {
	signal := &mysql.SQLError{Code: 1644, State: "45000", Message: "card 4711"}
	for _, c := range []struct {
		key   string
		value any
		want  string
	}{
		{"query", "ALTER TABLE t ADD c INT DEFAULT 4711 COMMENT 'x'", "alter table `t` add `c` int default ? comment ?"},
		{"err", fmt.Errorf("event: %w", signal), "event: error 1644"},
		{"err", raised("card 4711"), "error 1644"},
		{"err", errors.New(`read "it's 4711": timeout`), "read ?: timeout"},
		{"warning", "Incorrect value: '4711", "Incorrect value: ?"},
	} {
		for _, on := range []bool{true, false} {
			var out strings.Builder
			Logger(slog.New(slog.NewTextHandler(&out, nil)), func() bool { return on }).With("a", 1).Warn("failed", c.key, c.value)
			require.Equal(t, on, strings.Contains(out.String(), c.want), out.String())
			require.Equal(t, on, !strings.Contains(out.String(), "4711"), out.String())
		}
	}
}
