package shell

import (
	"errors"
	"fmt"
)

var errOpenTransaction = errors.New("the dump ends in an open transaction, which was rolled back: its COMMIT is missing")

// reportRollback reports the transaction that closing the session rolls back. It adds to err, the result of the session, if the
// input is a dump.
func (s *shell) reportRollback(err error) error {
	switch {
	case s.Dump && s.txn.Open && err == nil:
		return errOpenTransaction
	case s.txn.Writes:
		fmt.Fprintln(s.Err, "Warning: the session ended in an open transaction, so its changes were rolled back")
	}
	return err
}
