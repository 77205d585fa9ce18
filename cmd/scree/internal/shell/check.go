package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Checker reads dumps before any of them runs. It refuses one that cannot be parsed, and finds the databases that each changes.
//
// A check is a run of the shell in which statements are parsed instead of sent, so both divide a dump in the same way. The only
// statements that reach the server assign variables of the check's own session; see checkSession.replay.
type Checker struct {
	// Database is the one in which each dump begins.
	Database string
	// Confined refuses a dump that changes another database.
	Confined bool

	programs programs         // that the dumps have defined so far
	existing existingPrograms // nil before the first check
}

// OtherDatabaseError refuses a dump that would change a database outside of Checker.Database.
type OtherDatabaseError struct {
	Line     int
	Database string
}

// Error implements error.
func (e *OtherDatabaseError) Error() string {
	if e.Database == effect.AllDatabases {
		return fmt.Sprintf("line %d changes all databases", e.Line)
	}
	return fmt.Sprintf("line %d changes database %s", e.Line, e.Database)
}

// Check reads o.Input without changing any data. Dumps must be checked in the order in which they will run.
func (c *Checker) Check(ctx context.Context, o Options) (*Outline, error) {
	o.Server = sqlclient.Statements.Pin(o.Server)
	o.Server.DBName = "" // the database may not exist yet
	s, err := connect(ctx, o)
	if err != nil {
		return nil, err
	}
	defer s.close()
	s.check = &checkSession{Checker: c, shell: s, current: c.Database, known: map[string]bool{}, prepared: map[string]reach{}}
	if err := s.check.askComments(ctx); err != nil {
		return nil, err
	}
	if c.existing == nil {
		if c.existing, err = listExisting(ctx, s); err != nil {
			return nil, err
		}
	}
	sample := new(textSample)
	in := io.TeeReader(o.Input, sample)
	if err = cmp.Or(s.runAll(ctx, in), s.check.outside); err == nil {
		s.check.outline.incomplete, err = sample.checkEnd()
	}
	if err == nil {
		return &s.check.outline, nil
	}
	if invalid, ok := errors.AsType[*invalidError](err); ok {
		_, readErr := io.CopyN(io.Discard, in, sampleBytes)
		if name := foreignDialect(sample.String(), invalid.text); name != "" {
			err = fmt.Errorf("this looks like a script for %s, but only MySQL's dialect is supported: %w", name, err)
		}
		if !errors.Is(readErr, io.EOF) {
			err = errors.Join(err, readErr)
		}
	}
	if isTerminal(o.Err) {
		return nil, visibleError{err}
	}
	return nil, err
}

// invalidError is the error of a statement or command that can never run.
type invalidError struct {
	error
	text string
}

// Unwrap returns the reason.
func (e *invalidError) Unwrap() error { return e.error }

// checkSession follows the session in which a dump will run.
type checkSession struct {
	*Checker
	shell   *shell
	outline Outline
	// outside is the first OtherDatabaseError. The check goes on, because an invalid statement is the more basic reason to refuse.
	outside error
	current string           // the default database
	client  *charset.Charset // nil until the dump sets it
	// commentVersion is the latest version whose versioned comments the server executes.
	commentVersion int
	known          map[string]bool  // the user variables that have their real value in the session, by lower-case name
	prepared       map[string]reach // by lower-case name
}

func (c *checkSession) askComments(ctx context.Context) error {
	limit := compat.CommentVersion
	var later bool
	err := c.shell.conn.QueryRowContext(ctx, fmt.Sprintf("SELECT 0 /*!%d +1 */ LIMIT 1", limit+1)).Scan(&later)
	if c.commentVersion = limit; later {
		c.commentVersion = syntax.Version
	}
	return pretty(err)
}

func (c *checkSession) statement(ctx context.Context, st statement) error {
	text := syntax.EmptyLaterComments(st.text, c.shell.mode, c.commentVersion)
	if c.client != nil {
		text = dialect.Decode(text, c.client, c.shell.mode)
	}
	node, err := c.parse(withoutLaterRows(text, st.first, c.shell.mode))
	if errors.Is(err, dialect.ErrEmpty) {
		return nil
	}
	if err == nil {
		err = refuseForeign(node)
	}
	if err == nil {
		err = c.follow(ctx, node, st)
	}
	if e, ok := errors.AsType[*serverError](asServerError(err)); ok {
		e.line = st.line
		return &invalidError{e, st.text}
	}
	return err
}

func (c *checkSession) parse(text string) (ast.StmtNode, error) {
	return (&dialect.Parser{Mode: c.shell.mode}).Parse(text)
}

// asServerError gives an error of the parser the form in which the server would have sent it.
func asServerError(err error) error {
	e, ok := errors.AsType[*mysql.SQLError](err)
	if own, isOwn := errors.AsType[*sqlerr.Error](err); isOwn {
		e, ok = mysql.NewErrf(own.Code, "%s", nil, own.Message), true
	}
	if !ok {
		return pretty(err)
	}
	sent := &driver.MySQLError{Number: e.Code, Message: e.Message}
	copy(sent.SQLState[:], e.State)
	return pretty(sent)
}

func (c *checkSession) command(ctx context.Context, st statement) error {
	command, err := c.shell.commandOf(st)
	switch {
	case err != nil:
		return &invalidError{err, st.command}
	case command.name == sourceCommand:
		return c.shell.source(ctx, st.text)
	case command.name == useCommand:
		return c.statement(ctx, statement{text: useStatement(st.text), line: st.line})
	}
	return nil
}

// follow records the effects of a statement on the session and on databases.
func (c *checkSession) follow(ctx context.Context, node ast.StmtNode, st statement) error {
	r := reachOf(node, c.current)
	switch n := node.(type) {
	case *ast.UseStmt:
		c.current = n.DBName
	case *dialect.SetStmt:
		if err := c.replay(ctx, n, st.text); err != nil {
			return err
		}
	case *ast.PrepareStmt:
		return c.prepare(ctx, n)
	case *ast.ExecuteStmt:
		r = c.prepared[strings.ToLower(n.Name)]
	case *program.CreateStmt:
		body, err := c.programs.define(n.Header, c.current, c.shell.mode)
		if err != nil {
			return err
		}
		if r.named = append(r.named, body.named...); n.Header.Kind == program.Event {
			isCurrent := func(db string) bool { return strings.EqualFold(db, c.current) }
			r.scheduled = slices.DeleteFunc(c.programs.expand(body).changed, isCurrent)
		}
	case *ast.RenameTableStmt, *ast.AlterTableStmt:
		c.programs.rename(effect.Targets(n), c.current)
	case *dialect.CreateViewStmt:
		c.programs.defineView(n, c.current)
	}
	if _, isSet := node.(*dialect.SetStmt); !isSet && strings.Contains(st.text, "@") {
		c.forgetAssigned(node, st)
	}
	r = c.programs.expand(r)
	r.unknown = r.unknown || c.existing.containsAny(r.runs)
	c.existing.drop(node, c.current)
	for _, database := range r.changed {
		if c.Confined && c.outside == nil && !strings.EqualFold(database, c.Database) {
			c.outside = &OtherDatabaseError{st.line, database}
		}
	}
	c.outline.add(c.shell.succeeded, st.line, r)
	return nil
}

// forgetAssigned notes that a statement which is not replayed may assign user variables.
func (c *checkSession) forgetAssigned(node ast.StmtNode, st statement) {
	if st.first == "SELECT" || st.first == "CALL" { // INTO and OUT parameters
		clear(c.known)
	}
	for _, name := range program.UsesOf(node).Assigned {
		delete(c.known, name)
	}
}

// replayedFunctions are the built-in functions with which scripts compute modes and statements. They have no side effects.
const replayedFunctions = "concat|concat_ws|replace|if|ifnull|coalesce|nullif|trim|lower|upper|substring"

// replay sends a SET to the server if it changes only the session and reads no data. The check then knows the SQL mode, the
// character set and the texts for PREPARE. An unknown variable refuses the dump. Other errors may be due to the statements that
// were left out.
func (c *checkSession) replay(ctx context.Context, n *dialect.SetStmt, text string) error {
	uses := program.UsesOf(n)
	replays := len(uses.Tables) == 0 && !setsGlobally(n)
	for _, f := range uses.Functions {
		replays = replays && f.DB == "" && syntax.IsOneOf(strings.ToLower(f.Name), replayedFunctions)
	}
	unknown := func(v *ast.VariableExpr) bool { return !v.IsSystem && !c.known[strings.ToLower(v.Name)] }
	exact := replays && !astutil.Contains(n, unknown)
	if replays {
		_, err := c.shell.conn.ExecContext(ctx, text)
		if e, ok := errors.AsType[*driver.MySQLError](err); err != nil && (!ok || e.Number == mysql.ErrUnknownSystemVariable) {
			return err
		}
		exact = exact && err == nil
	}
	for _, name := range uses.Assigned {
		c.known[name] = exact
	}
	changesSettings := func(a *ast.VariableAssignment) bool {
		return a.IsSystem || a.Name == ast.SetNames || a.Name == ast.SetCharset
	}
	if !replays || !slices.ContainsFunc(n.Variables, changesSettings) {
		return nil
	}
	var mode, client string
	err := c.shell.conn.QueryRowContext(ctx, "SELECT CAST(@@sql_mode AS BINARY), CAST(@@character_set_client AS BINARY) LIMIT 1").
		Scan(&mode, &client)
	c.shell.mode, c.client = syntax.ModeOf(mode), charset.Find(client)
	return err
}

// prepare records what a prepared statement will do, if its text is known.
func (c *checkSession) prepare(ctx context.Context, n *ast.PrepareStmt) error {
	name, text := strings.ToLower(n.Name), n.SQLText
	if v := n.SQLVar; v != nil {
		if !c.known[strings.ToLower(v.Name)] {
			c.prepared[name] = reach{unknown: true}
			return nil
		}
		query := "SELECT IFNULL(CAST(CONVERT(@" + sqlquote.Identifier(v.Name) + " USING utf8mb4) AS BINARY), '') LIMIT 1"
		if err := c.shell.conn.QueryRowContext(ctx, query).Scan(&text); err != nil {
			return err
		}
	}
	node, err := c.parse(text)
	if err == nil {
		c.prepared[name] = reachOf(node, c.current)
	}
	return err
}
