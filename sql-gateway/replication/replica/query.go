package replica

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Version identifies the server that has written a log.
type Version struct {
	MariaDB, Scree bool
	Major, Minor   int
}

func parseVersion(text string) Version {
	v := Version{MariaDB: strings.Contains(text, "MariaDB"), Scree: strings.Contains(text, "-Scree")}
	major, rest, _ := strings.Cut(text, ".")
	minor, _, _ := strings.Cut(rest, ".")
	v.Major, _ = strconv.Atoi(major) // 0 for an unusual version text
	v.Minor, _ = strconv.Atoi(minor)
	return v
}

// AtLeast reports whether the version is major.minor or later.
func (v Version) AtLeast(major, minor int) bool {
	return cmp.Or(cmp.Compare(v.Major, major), cmp.Compare(v.Minor, minor)) >= 0
}

// query processes a QUERY event, which is either transaction control or a statement.
func (a *assembler) query(h *replication.EventHeader, ev *replication.QueryEvent) *Transaction {
	t := a.current(h)
	text := string(ev.Query)
	first, rest, _ := strings.Cut(text, " ")
	switch strings.ToUpper(first) {
	case "BEGIN":
		a.inTxn = true
		return nil
	case "COMMIT":
		if !a.innoDB { // InnoDB commits with an XID event, and other engines have no foreign keys
			for i := range t.Changes {
				t.Changes[i].ForeignKeyChecks = false
			}
		}
		return a.end(h)
	case "SAVEPOINT":
		a.savepoints = append(a.savepoints, savepoint{savepointName(rest), a.rowsRead, len(t.Changes)})
		return nil
	case "ROLLBACK":
		if _, name, ok := strings.Cut(rest, "TO "); ok {
			a.rollbackTo(savepointName(name))
			return nil
		}
		// MariaDB logs the DROP TABLE of a failed CREATE OR REPLACE in a transaction that it rolls back. The table stays dropped.
		if t.Refused = nil; t.Statement != nil && !strings.HasPrefix(t.Statement.Text, "DROP ") {
			t.Statement = nil
		}
		a.discardAfter(savepoint{})
		return a.end(h)
	case "XA":
		return a.xa(h, rest)
	}
	text, withRows := cutStartTransaction(text, mysql.SQLMode(readVariables(ev.StatusVars, a.version).SQLMode))
	a.inTxn = a.inTxn || withRows
	if !slices.Contains(a.ignore, h.ServerID) {
		if err := a.statement(h, ev, text); err != nil {
			a.refuse(err)
		}
	}
	if a.inTxn {
		return nil
	}
	return a.end(h)
}

// cutStartTransaction removes the table option START TRANSACTION, with which MySQL logs CREATE TABLE ... SELECT. Rows follow.
func cutStartTransaction(text string, mode mysql.SQLMode) (_ string, found bool) {
	if !strings.HasPrefix(text, "CREATE TABLE ") {
		return text, false
	}
	parts := syntax.Parts(text, mode)
	if i := parts.Find("start transaction"); i > 0 {
		return text[:parts[i-1].To()] + text[parts[i+1].To():], true
	}
	return text, false
}

// xa processes an XA statement, without its first word. An XA transaction is refused if it changes replicated tables. So is the
// commit of one that was prepared before the stream began, because its changes are unknown.
func (a *assembler) xa(h *replication.EventHeader, text string) *Transaction {
	switch verb, xid, _ := strings.Cut(text, " "); verb {
	case "COMMIT", "ROLLBACK":
		if verb == "COMMIT" && !a.excludedXA[xid] {
			a.refuse(sqlerr.NotSupported("XA transactions of a replication source: XA %s", text))
		}
		delete(a.excludedXA, xid)
		return a.end(h)
	default: // START and END
		a.inTxn, a.inXA, a.xid = true, true, xid
		return nil
	}
}

// prepareXA ends the changes of an XA transaction. The event begins with a flag for COMMIT ONE PHASE.
func (a *assembler) prepareXA(h *replication.EventHeader, body []byte) *Transaction {
	if a.current(h).Refused == nil && len(body) > 0 && body[0] == 0 {
		a.excludedXA[a.xid] = true
	}
	return a.end(h)
}

// savepoint is a savepoint of the open transaction, with the values of rowsRead and len(Changes) when it was set.
type savepoint struct {
	name          string
	rows, changes int
}

// savepointName removes the quotes of a logged name. They depend on the session's sql_mode and sql_quote_show_create.
func savepointName(text string) string {
	if len(text) < 2 || text[0] != '`' && text[0] != '"' {
		return text
	}
	quote := text[:1]
	return strings.ReplaceAll(text[1:len(text)-1], quote+quote, quote)
}

// savepointCollation is utf8mb3_general_ci, in which sources compare the names of savepoints.
const savepointCollation = 33

// rollbackTo processes ROLLBACK TO SAVEPOINT. A source logs it, with the changes that it undoes, if the transaction has also used
// non-transactional or temporary tables.
func (a *assembler) rollbackTo(name string) {
	collator, err := value.CollatorByID(-savepointCollation)
	if err != nil {
		a.refuse(err)
		return
	}
	for i, s := range slices.Backward(a.savepoints) {
		if collator.Compare([]byte(s.name+"."), []byte(name+".")) != 0 { // the suffix makes trailing spaces significant
			continue
		}
		// Since 11.5, MariaDB compares identifiers in an accent-sensitive collation.
		if a.version.MariaDB && a.version.AtLeast(11, 5) && !strings.EqualFold(s.name, name) {
			a.refuse(sqlerr.NotSupported("savepoints of a replication source whose names differ only in accents: %s and %s",
				s.name, name))
			return
		}
		a.savepoints = a.savepoints[:i+1]
		a.discardAfter(s)
		return
	}
	a.refuse(sqlerr.New(mysql.ErrSpDoesNotExist, "SAVEPOINT", name))
}

// discardAfter removes the changes after a savepoint from the open transaction.
func (a *assembler) discardAfter(s savepoint) {
	switch {
	case a.rowsRead < a.applied, a.open.Refused != nil: // an earlier run got beyond this rollback, or no changes are kept
	case s.rows < max(a.applied, a.emitted):
		a.refuse(sqlerr.NotSupported("ROLLBACK in the log of a replication source, for a large transaction that is applied in parts"))
	default:
		a.open.Changes = a.open.Changes[:s.changes]
	}
}

// statement adds a statement to the open transaction, unless the filter excludes it.
func (a *assembler) statement(h *replication.EventHeader, ev *replication.QueryEvent, text string) error {
	st := &Statement{DB: a.filter.Database(string(ev.Schema)), Source: a.version, Variables: readVariables(ev.StatusVars, a.version)}
	st.CaseSensitive, st.DefaultEngine, st.Standby = a.caseSensitive, a.defaultEngine, a.standby
	st.Time = time.Unix(int64(h.Timestamp), int64(st.micros)*int64(time.Microsecond))
	mode := mysql.SQLMode(st.SQLMode)
	generated := a.inTxn && strings.HasPrefix(text, "CREATE ") || strings.HasSuffix(text, "/* generated by server */")
	var decoded, named bool
	st.Text, decoded = decodeStatement(text, st.Client, mode, generated)
	if a.version.Scree {
		st.Text = syntax.Reveal(st.Text, mode)
	} else {
		st.Text = withImpliedCharsets(syntax.CloseTiDBComments(st.Text, mode), mode)
	}
	if a.version.MariaDB {
		st.Text, st.Drop = fromMariaDB(st.Text, mode)
		st.Text, st.DropsIfExists = withoutConstraintConditions(st.Text, mode)
	}
	st.Text, named = withInvoker(st.Text, mode, accountName(st.User, st.Host))
	var unknownVariable string
	st.Text, unknownVariable = withScheduleValues(st.Text, mode, a.userVariables)
	parts := syntax.Parts(st.Text, mode)
	s, foreign := scopeOf(parts, string(ev.Schema)), foreignMode(parts, st.mariaDBModes)
	a.open.defines = a.open.defines || s.kind == schemaScope
	conversion, converted := partitionConversion(parts, string(ev.Schema))
	switch t := a.open; {
	case st.uncommitted, a.version.Scree && s.kind == serverScope && strings.HasSuffix(text, changes.RootMark):
	case conversion != "" && (!a.filter.excludes(s) || a.filter.includes(converted)):
		return sqlerr.NotSupported("MariaDB's ALTER TABLE ... %s at a replication source: %s", conversion, st.Text)
	case a.filter.excludes(s):
		return a.noteExcluded(s, parts, string(ev.Schema), st.Text)
	case s.kind == rowScope, t.Statement != nil, len(t.Changes) > 0:
		return errStatementFormat(st.Text)
	case !decoded:
		return sqlerr.NotSupported("a statement of a replication source in the character set of collation %d: %q", st.Client, text)
	case h.Flags&replication.LOG_EVENT_THREAD_SPECIFIC_F != 0 && acceptsTemporaryTable(parts):
		return errStatementFormat(st.Text + " (it may refer to a temporary table, and can then be skipped)")
	case !named:
		what := "an account statement" // its text may have a password
		if s.kind != serverScope {
			what = st.Text
		}
		return sqlerr.NotSupported("a statement that depends on the user who has run it, whom the source has not logged: %s", what)
	case unknownVariable != "":
		return sqlerr.NotSupported("the user variable %s in the schedule of an event at a replication source: %s",
			unknownVariable, st.Text)
	case a.version.MariaDB && usesSystemVersioning(parts):
		return sqlerr.NotSupported("MariaDB's SYSTEM VERSIONING at a replication source: %s", st.Text)
	case foreign != "":
		return sqlerr.NotSupported("a definition that depends on the source's sql_mode %s: %s", foreign, st.Text)
	case ev.ErrorCode != 0:
		return &sqlerr.Error{Code: ev.ErrorCode, Message: fmt.Sprintf(
			"The statement failed on the source with error %d, and may have been partly executed there: %s", ev.ErrorCode, st.Text)}
	case t.Refused == nil:
		t.Statement, st.child, st.tables, st.scope = st, childTable(parts, s), definedTables(parts, s), s.objects
		if a.version.MariaDB {
			st.renames = renamedTables(parts, s)
		}
	}
	return nil
}

// MariaDB's collation IDs in this range belong to utf8mb3 and utf8mb4.
const firstUCA1400, lastUCA1400 = 2048, 2559

// decodeStatement converts a statement from the character set of the client's collation to UTF-8. A statement that the source has
// generated is in UTF-8 regardless of that collation.
func decodeStatement(text string, client uint16, mode mysql.SQLMode, generated bool) (_ string, ok bool) {
	if client == 0 || client >= firstUCA1400 && client <= lastUCA1400 || generated && utf8.ValidString(text) {
		return text, true
	}
	if c, ok := value.CollationByID(int32(client)); ok {
		return dialect.Decode(text, charset.Find(c.Charset), mode), true
	}
	return text, syntax.IsASCII(text)
}
