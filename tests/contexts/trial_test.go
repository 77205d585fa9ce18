package contexts

import (
	"cmp"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// subject is a statement with the result that every context must reproduce.
type subject struct {
	sqlgen.Statement
	want result
	// warned is set if the query has raised a warning in strict mode.
	warned bool
	// generated is set if a generator has written the statement.
	generated bool
	// perturb returns a perturbation of the statement's tables. It has no statements if none of them can be changed.
	perturb func(*rand.Rand) perturbation
}

// perturbation changes some rows and changes them back.
type perturbation struct {
	prepare []step
	// restore can be repeated.
	disturb, restore []string
}

// step is a statement, and those that undo it if it has succeeded.
type step struct {
	do   string
	undo []string
	// precondition is set if the trial is not defined when the statement fails.
	precondition bool
}

// trial is a way to run a subject. It begins as the plain statement, and each context rewrites it.
type trial struct {
	*subject
	*rand.Rand
	session *session

	// setup runs first, outside a transaction.
	setup []step
	// begin starts the transaction, which is rolled back. If it is empty, there is one only if the trial writes.
	begin string
	// The transaction runs these in order. Only the row count of change is compared.
	writes               []string
	change, store, query string
	ordered              bool

	protocol protocol
	// executions is how often the transaction runs. The last result counts.
	executions int
	// parameters replaces the literals of comparisons in prepared statements.
	parameters bool

	locking, perturbed bool
}

type protocol int

const (
	textProtocol protocol = iota
	binaryProtocol
	flightProtocol
)

func newTrial(s *session, of *subject, seed uint64) *trial {
	return &trial{subject: of, Rand: rand.New(rand.NewPCG(seed, 0)), session: s, change: of.Change, query: of.Query,
		ordered: of.Ordered, executions: 1}
}

// add appends a step to the setup.
func (t *trial) add(do string, undo ...string) {
	t.setup = append(t.setup, step{do: do, undo: undo})
}

// set changes a session variable for the trial.
func (t *trial) set(name, value string) {
	t.add(fmt.Sprintf("SET @saved_%s = @@%[1]s, %[1]s = %s", name, value), fmt.Sprintf("SET %s = @saved_%[1]s", name))
}

// create adds an object for the trial, and returns its name.
func (t *trial) create(kind, definition string) string {
	name := fmt.Sprint("context_", len(t.setup))
	t.add("CREATE "+kind+" "+name+" "+definition, "DROP "+kind+" "+name)
	return name
}

// disturb commits changes to the tables for the trial, and returns the statements that restore their rows.
func (t *trial) disturb() (restore []string, ok bool) {
	if t.perturbed {
		return nil, false
	}
	p := t.perturb(t.Rand)
	t.setup, t.perturbed = append(t.setup, p.prepare...), true
	for i, text := range p.disturb {
		if t.add(text); i == 0 {
			t.setup[len(t.setup)-1].undo = p.restore
		}
	}
	return p.restore, len(p.restore) > 0
}

// columnList joins an item for each column of the result.
func (t *trial) columnList(item func(i int, c column) string) string {
	items := make([]string, len(t.want.columns))
	for i, c := range t.want.columns {
		items[i] = item(i, c)
	}
	return strings.Join(items, ", ")
}

// columnNames returns a list that renames the columns, whose own names may repeat.
func (t *trial) columnNames() string {
	return "(" + t.columnList(func(i int, _ column) string { return fmt.Sprint("c", i) }) + ")"
}

// selectFrom replaces the query by one that reads all of a table expression, in any order.
func (t *trial) selectFrom(table string) { t.query, t.ordered = "SELECT * FROM "+table, false }

func (t *trial) writing() bool { return len(t.writes) > 0 || t.change != "" || t.store != "" }

func (t *trial) beginning() string {
	if t.writing() {
		return cmp.Or(t.begin, "BEGIN")
	}
	return t.begin
}

// run runs the trial, and leaves the session and its tables as they were.
func (t *trial) run() (r result) {
	var control client = t.session.mysql
	if t.protocol == flightProtocol {
		control = t.session.flight
	}
	for _, s := range t.setup {
		if r = t.session.exec(control, s.do); r.err != nil {
			if s.precondition && !errors.Is(r.err, errEndless) {
				r.err = errors.Join(r.err, errUndefined)
			}
			return r
		}
		defer t.undo(control, &r, s.undo...)
	}
	body, execution := control, 0
	if t.protocol == binaryProtocol {
		prepared := &preparedClient{t.session.mysql.conn, map[string]*sql.Stmt{}, func(text string) (string, []any) {
			if !t.parameters {
				return text, nil
			}
			return extractParameters(text, t.executions-1-execution)
		}}
		defer func() { r.err = errors.Join(r.err, prepared.close()) }()
		body = prepared
	}
	for ; execution < t.executions && r.err == nil; execution++ {
		r = t.transaction(control, body)
	}
	return r
}

func (t *trial) transaction(control, body client) (r result) {
	s := t.session
	if begin := t.beginning(); begin != "" {
		if r = s.exec(control, begin); r.err != nil {
			return r
		}
		defer t.undo(control, &r, "ROLLBACK")
	}
	for _, text := range t.writes {
		if r = s.exec(control, text); r.err != nil {
			return r
		}
	}
	var changed result
	if t.change != "" {
		if changed = s.exec(body, t.change); changed.err != nil {
			return changed
		}
	}
	if t.store != "" {
		if r = s.exec(body, t.store); r.err != nil {
			return r
		}
	}
	r = s.limited(t.query, func() result { return body.query(s.t.Context(), t.query, t.want.columns) })
	r.affected = changed.affected
	return r
}

// errUndefined marks the failure of a precondition.
var errUndefined = errors.New("the trial is not defined")

// errUndo marks a failure after which the session or its tables are in an unknown state.
var errUndo = errors.New("cannot undo the trial")

func (t *trial) undo(c client, r *result, list ...string) {
	for _, text := range list {
		if errors.Is(r.err, errUndo) || errors.Is(r.err, errEndless) {
			return
		}
		if err := t.session.exec(c, text).err; err != nil {
			r.err = errors.Join(r.err, fmt.Errorf("%w: %.200s: %w", errUndo, text, err))
		}
	}
}

// String returns the statements of the trial, up to its query.
func (t *trial) String() string {
	var list []string
	for _, s := range t.setup {
		list = append(list, s.do)
	}
	list = slices.Concat(list, []string{t.beginning()}, t.writes, []string{t.change, t.store, t.query})
	return strings.Join(slices.DeleteFunc(list, func(s string) bool { return s == "" }), ";\n") + ";"
}
