package cluster

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/go-mysql-org/go-mysql/canal"
	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// rowCollector sends the rows that a canal reports to a channel.
type rowCollector struct {
	canal.DummyEventHandler
	rows chan string
}

func (c *rowCollector) OnRow(e *canal.RowsEvent) error {
	for _, row := range e.Rows {
		c.rows <- fmt.Sprintf("%s %s.%s %v", e.Action, e.Table.Schema, e.Table.Name, row)
	}
	return nil
}

// TestCanal reads the binary log with go-mysql's canal: first by position, then by GTID from where the first reader stopped.
func TestCanal(t *testing.T) {
	l := startBinlogFixture(t)
	l.define("test", "CREATE TABLE t (id INT UNSIGNED PRIMARY KEY, name VARCHAR(10), doc JSON)")
	l.insert("t", datum.NewUint64(4_000_000_000), datum.NewString("ä"), datum.Datum{})
	l.resolve()
	follow := func(run func(*canal.Canal) error, want string) {
		cfg := canal.NewDefaultConfig()
		cfg.Addr, cfg.User, cfg.Password, cfg.Logger = l.Gateway.Addr().String(), "root", "", slog.New(slog.DiscardHandler)
		cfg.Dump.ExecutionPath = ""
		c, err := canal.NewCanal(cfg)
		require.NoError(t, err)
		got := &rowCollector{rows: make(chan string, 10)}
		c.SetEventHandler(got)
		ended := make(chan error, 1)
		go func() { ended <- run(c) }()
		select {
		case row := <-got.rows:
			require.Equal(t, want, row)
		case err := <-ended:
			require.NoError(t, err)
		}
		c.Close()
	}
	follow(func(c *canal.Canal) error { return c.RunFrom(mysql.Position{Name: "binlog.000001", Pos: 4}) },
		"insert test.t [4000000000 ä <nil>]")

	doc, err := value.ParseJSON([]byte(`{"a":[1,"x"]}`))
	require.NoError(t, err)
	l.insert("t", datum.NewUint64(2), datum.Datum{}, datum.NewJSON(doc))
	seen, err := mysql.ParseGTIDSet(mysql.MySQLFlavor, gtidPrefix+"1-2")
	require.NoError(t, err)
	follow(func(c *canal.Canal) error { return c.StartFromGTID(seen) }, `insert test.t [2 <nil> {"a":[1,"x"]}]`)
}
