package sqlclient

import (
	"context"
	"database/sql"
	"errors"
	"reflect"
	"strings"
)

// Transaction tracks the transaction of a session, so that a client can report what closing the session rolls back.
type Transaction struct {
	Open bool
	// Writes is true if the open transaction has run a statement of a kind that can write.
	Writes bool
}

// statusInTransaction is SERVER_STATUS_IN_TRANS.
const statusInTransaction = 1

// Observe updates t after a statement with the given first word. Every response of the server has a flag for an open transaction,
// except an error: after a statement that failed, which may have rolled back, a ping fetches it.
//
// The driver keeps the flag in an unexported field. A query instead would change ROW_COUNT() and FOUND_ROWS(), and make a
// transaction that has just begun choose its snapshot.
func (t *Transaction) Observe(ctx context.Context, conn *sql.Conn, first string, failed bool) error {
	if failed {
		if err := conn.PingContext(ctx); err != nil {
			return err
		}
	}
	err := conn.Raw(func(conn any) error {
		status := reflect.ValueOf(conn).Elem().FieldByName("status")
		if !status.CanUint() {
			return errors.New("the MySQL driver does not have the status flags of the session")
		}
		t.Open = status.Uint()&statusInTransaction != 0
		return nil
	})
	switch strings.ToUpper(first) {
	case "BEGIN", "START", "COMMIT":
		t.Writes = t.Writes && failed
	case "INSERT", "REPLACE", "UPDATE", "DELETE", "LOAD", "IMPORT", "WITH":
		t.Writes = t.Writes || !failed
	case "CALL", "EXECUTE", "DO": // a procedure that fails keeps its earlier writes
		t.Writes = true
	}
	t.Writes = t.Writes && t.Open
	return err
}
