package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/redact"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/session"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// Execute implements replica.Session.
func (a *Applier) Execute(ctx context.Context, st *replica.Statement, f *replica.Filter, record replica.Record) error {
	defer a.configureForRows()
	st.Warnings, st.Job = nil, replica.NoJob
	if err := a.configureForStatement(st); err != nil {
		return a.describeStatementError(ctx, st, st.Text, err)
	}
	s, text, err := a.translate(ctx, st, st.Text, f)
	if err != nil || s == nil {
		return err
	}
	st.Unverified = st.Unverified || !st.Source.Scree && selectsRowsByPartition(s.Node())
	if done, err := a.truncateKeyPartitions(ctx, s.Node(), st, record); err != nil {
		return a.describeStatementError(ctx, st, text, err)
	} else if done {
		return nil
	}
	if st.Drop != "" { // it needs no record: it is repeated if the gateway dies before the second statement commits
		drop, text, err := a.translate(ctx, st, st.Drop, f)
		if err == nil && drop != nil {
			err = a.run(ctx, st, drop, text)
		}
		if err != nil {
			return err
		}
	}
	if st.Source.MariaDB {
		ctx = schema.WithFollowedRenames(ctx)
	}
	recorded := catalog.WithRecord(ctx, func(ctx context.Context, txn catalog.Txn) error { return record(ctx, txn) })
	return a.repeat(ctx, recorded, st, s, text)
}

// translate parses a text of st, and returns the statement to run here and its text. It returns nil if there is nothing to run.
func (a *Applier) translate(
	ctx context.Context, st *replica.Statement, text string, f *replica.Filter,
) (*session.InternalStatement, string, error) {
	s, err := a.ses.Parse(text)
	if err != nil {
		return nil, "", a.describeStatementError(ctx, st, text, err)
	}
	node, names := s.Node(), &databaseNames{filter: f}
	switch {
	case s.Effect() == effect.WritesRows:
		return nil, "", sqlerr.Errorf(mysql.ErrNotSupportedYet, "The source has logged a row change as a statement: "+
			"set its binlog_format to ROW, and copy the data again. The statement: %s", text)
	case s.Effect() != effect.DefinesSchema && !effect.ChangesAccounts(node), !isReplicated(node, st.DB, names):
		return nil, "", nil
	}
	if err = restrictToFilter(node, st.DB, f); err == nil {
		if n, ok := node.(*ast.RenameTableStmt); ok && st.Source.MariaDB && !a.restrictToExisting(n, st) {
			return nil, "", nil
		}
		err = errors.Join(a.checkLetterCase(node, st, f), a.checkDroppedDatabase(node, f), a.adjustDefinition(node, st))
	}
	if err == nil {
		err = a.checkParentSpelling(node, st)
	}
	if err != nil {
		return nil, "", a.describeStatementError(ctx, st, text, err)
	}
	if create, ok := node.(*program.CreateStmt); ok && create.Kind == program.Event {
		switch {
		case create.Status == "SLAVESIDE_DISABLED" && st.Standby && st.Source.Scree:
			create.Status = "DISABLED" // a switch enables all events that have the other status
		case create.Status != "DISABLED" && (!create.Alters || create.Status != ""):
			create.Status = "SLAVESIDE_DISABLED" // the event's effects are replicated from the source
		}
		if st.Source.Scree {
			create.Zone = schema.EventZone(text)
		}
	}
	return s, names.rewriteText(text, a.ses.SQLMode()), nil
}

// run runs a statement, and retries it if it times out waiting for a metadata lock.
func (a *Applier) run(ctx context.Context, st *replica.Statement, s *session.InternalStatement, text string) error {
	s.SetText(text)
	for attempt := 1; ; attempt++ {
		_, _, err := s.Run(ctx)
		if err == nil {
			return nil
		}
		a.ses.Txn().Rollback()
		if attempt == maxAttempts || clienterr.Of(ctx, err).Code != mysql.ErrLockWaitTimeout || ctx.Err() != nil {
			return a.describeStatementError(ctx, st, redact.Statement(s.Node(), text, a.ses.SQLMode()), err)
		}
	}
}

// describeStatementError adds the statement's text to err, as MySQL does.
func (a *Applier) describeStatementError(ctx context.Context, st *replica.Statement, text string, err error) error {
	if errors.Is(err, dialect.ErrEmpty) || errors.Is(err, dialect.ErrMultipleStatements) {
		return sqlerr.Errorf(mysql.ErrParse, "the source has logged several statements as one: %s", text)
	}
	if ctx.Err() != nil || kvutil.IsUndetermined(err) || errors.Is(err, replica.ErrTakenOver) {
		return err
	}
	e := clienterr.Of(ctx, err)
	return sqlerr.Errorf(e.Code, "Error '%s' on query. Default database: '%s'. Query: '%s'", e.Message, st.DB, text)
}

// configureForStatement sets the session variables that the statement ran with on the source.
func (a *Applier) configureForStatement(st *replica.Statement) error {
	collation := func(id uint16) (name, charset string) {
		if c, ok := value.CollationByID(int32(id)); ok && id != 0 {
			return c.Name, c.Charset
		}
		return mysql.DefaultCollationName, mysql.DefaultCharset
	}
	connection, set := collation(st.Connection)
	server, serverSet := collation(st.Server)
	zone := cmp.Or(st.TimeZone, "SYSTEM")
	location, err := sysvar.ParseZone(zone)
	if err != nil {
		return err
	}
	mode, _, err := sysvar.ParseSQLMode(strconv.FormatUint(st.SQLMode, 10))
	if err != nil {
		return err
	}
	vars := map[string]string{
		"sql_mode": mode, "time_zone": zone, "foreign_key_checks": sysvar.OnOff(st.ForeignKeyChecks),
		"timestamp":                fmt.Sprintf("%d.%06d", st.Time.Unix(), st.Time.Nanosecond()/1000),
		"character_set_connection": set, "collation_connection": connection,
		"character_set_server": serverSet, "collation_server": server,
	}
	if !st.Source.Scree { // a character set that is named alone has the source's default collation, not the cluster's
		vars[schema.DefaultCollations], vars[schema.UTF8MB4Collation] = compat.MySQLCollations, "utf8mb4_general_ci"
	}
	if st.Source.MariaDB && st.Source.AtLeast(11, 5) {
		vars[schema.UTF8MB4Collation] = "utf8mb4_uca1400_ai_ci"
	}
	if st.UTF8MB4 != 0 {
		vars[schema.UTF8MB4Collation], _ = collation(st.UTF8MB4)
	}
	a.ses.Configure(vars, location)
	a.ses.SetDatabase(st.DB)
	a.ses.SetInvoker(st.User, st.Host, st.Source.Scree)
	return nil
}

// ddlPoll is the polling interval for a DDL job that was accepted before the channel started.
const ddlPoll = 100 * time.Millisecond

// Await implements replica.Session.
func (a *Applier) Await(ctx context.Context, st *replica.Statement) (done bool, err error) {
	for {
		jobs, err := a.catalog.Jobs(ctx)
		if err != nil {
			return false, err
		}
		var last *catalog.Job
		for _, j := range jobs {
			if j.ID == st.Job || st.Job == 0 && j.Query == st.Text && (last == nil || j.ID > last.ID) {
				last = j
			}
		}
		if last == nil && st.Job > 0 {
			return false, sqlerr.Errorf(mysql.ErrUnknown, "DDL job %d is no longer in the history, so its outcome is unknown: "+
				"check the table, run the statement here if it had no effect, and skip it. The statement: %s", st.Job, st.Text)
		}
		if last == nil || last.State == catalog.JobSynced {
			return true, nil
		}
		if last.State == catalog.JobCancelled {
			return false, nil
		}
		if err := clock.Sleep(ctx, ddlPoll); err != nil {
			return false, err
		}
	}
}
