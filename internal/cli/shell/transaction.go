package shell

import (
	"context"
	"errors"
	"reflect"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// noteTransaction records whether the session has an open transaction. Every response of the server has a flag for that, except an
// error: after a statement that failed, which may have rolled back, a ping fetches it.
//
// The driver keeps the flag in an unexported field. A query instead would change ROW_COUNT() and FOUND_ROWS(), and make a
// transaction that has just begun choose its snapshot.
func (s *shell) noteTransaction(ctx context.Context, failed bool) error {
	if failed {
		if err := s.conn.PingContext(ctx); err != nil {
			return err
		}
	}
	return s.conn.Raw(func(conn any) error {
		status := reflect.ValueOf(conn).Elem().FieldByName("status")
		if !status.CanUint() {
			return errors.New("the MySQL driver does not have the status flags of the session")
		}
		s.inTransaction = uint16(status.Uint())&mysql.ServerStatusInTrans != 0
		return nil
	})
}
