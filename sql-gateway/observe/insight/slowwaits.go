package insight

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// The slow log has the wait states in one line, and each text about a blocker in a line of its own:
//
//	# Running_time: 0.0001 Store_time: 0.002 Row_lock_time: 39.9
//	# Blocker_conn_ID: 7
//	# Blocker_user: "batch"

var waitFields = func() (names [waits.States]string) {
	for s := range waits.States {
		names[s] = strings.ToUpper(s.Identifier()[:1]) + s.Identifier()[1:] + "_time"
	}
	return names
}()

const blockerConnectionField = "Blocker_conn_ID"

type textField struct {
	name  string
	value *string
}

func blockerFields(b *history.Blocker) []textField {
	return []textField{
		{"Blocker_user", &b.User}, {"Blocker_state", &b.State}, {"Blocker_statement", &b.Statement},
		{"Locked_schema", &b.DB}, {"Locked_table", &b.Table}, {"Locked_row", &b.Row}, {"Blocker_lock_statement", &b.LockStatement},
	}
}

func appendWaits(b []byte, st *Statement) []byte {
	if st.Waits.Total() > 0 {
		b = append(b, '#')
		for s, d := range st.Waits {
			if d > 0 {
				b = fmt.Appendf(b, " %s: %.9f", waitFields[s], d.Seconds())
			}
		}
		b = append(b, '\n')
	}
	if st.Blocker == nil {
		return b
	}
	if id := st.Blocker.Connection; id != 0 {
		b = fmt.Appendf(b, "# %s: %d\n", blockerConnectionField, id)
	}
	for _, f := range blockerFields(st.Blocker) {
		if *f.value != "" { // without colons, other readers of the log find no field in a user's text
			b = fmt.Appendf(b, "# %s: %s\n", f.name, strings.ReplaceAll(strconv.Quote(*f.value), ":", `\x3a`))
		}
	}
	return b
}

// setBlockerText reports whether a line is a text about the blocker, and then stores it.
func (q *SlowQuery) setBlockerText(line string) bool {
	name, quoted, _ := strings.Cut(line, ": ")
	for _, f := range blockerFields(&q.Blocker) {
		if f.name == name {
			text, err := strconv.Unquote(quoted)
			*f.value = text
			return err == nil
		}
	}
	return false
}
