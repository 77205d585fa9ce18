package tpch

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// failingServer is a driver whose first LOAD DATA fails with firstErr, if that is set. All others load no rows.
type failingServer struct {
	firstErr error
	loads    int
}

func (s *failingServer) Connect(context.Context) (driver.Conn, error) { return s, nil }
func (s *failingServer) Driver() driver.Driver                        { return nil }
func (s *failingServer) Prepare(string) (driver.Stmt, error)          { return nil, errors.ErrUnsupported }
func (s *failingServer) Begin() (driver.Tx, error)                    { return nil, errors.ErrUnsupported }
func (s *failingServer) Close() error                                 { return nil }

func (s *failingServer) ExecContext(_ context.Context, text string, _ []driver.NamedValue) (driver.Result, error) {
	if strings.HasPrefix(text, "LOAD DATA") {
		if s.loads++; s.loads == 1 && s.firstErr != nil {
			return nil, s.firstErr
		}
	}
	return driver.RowsAffected(0), nil
}

func TestLoadIsNotRepeatedAfterALostConnection(t *testing.T) {
	server := &failingServer{firstErr: driver.ErrBadConn}
	db := sql.OpenDB(server)
	defer db.Close()
	require.ErrorIs(t, loadTable(t.Context(), db, "tpch", "orders", &countingReader{}), driver.ErrBadConn)
	require.Equal(t, 1, server.loads)
}

func TestLoadReportsMissingRows(t *testing.T) {
	db := sql.OpenDB(&failingServer{})
	defer db.Close()
	require.ErrorContains(t, loadTable(t.Context(), db, "tpch", "orders", &countingReader{lines: 3}), "0 of the 3 rows of orders")
}
