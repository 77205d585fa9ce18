package schema

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// Trigger runs for each row that a statement changes in its table.
type Trigger struct {
	Name string `json:"name"`
	// Timing is BEFORE or AFTER. Event is INSERT, UPDATE or DELETE.
	Timing string `json:"timing"`
	Event  string `json:"event"`
	// Body is the original source text of the trigger's statement.
	Body string `json:"body"`
	Origin
}

// Origin records the definer and creation time of a stored program, and the settings under which its text is interpreted.
type Origin struct {
	Definer string `json:"definer"` // user@host
	SQLMode string `json:"sql_mode"`
	// Charset and Collate are character_set_client and collation_connection. DBCollate is the database's collation.
	Charset   string `json:"charset"`
	Collate   string `json:"collate"`
	DBCollate string `json:"db_collate"`
	Created   int64  `json:"created"` // unix microseconds
	// Defaults are zero in a program of a release before 0.9; see Snapshot.EarlierCollations.
	Defaults CollationDefaults `json:"defaults,omitzero"`
	// MySQLCollations is set if variables that name a character set have MySQL's default collation; see VariableType.
	MySQLCollations bool `json:"mysql_collations,omitempty"`
}

// Values of Trigger.Timing and Trigger.Event.
const (
	Before = "BEFORE"
	After  = "AFTER"

	OnInsert = "INSERT"
	OnUpdate = "UPDATE"
	OnDelete = "DELETE"
)

// Fires reports whether the table has a trigger with the given timing and event.
func (t *Table) Fires(timing, event string) bool {
	return slices.ContainsFunc(t.Triggers, func(tr *Trigger) bool { return tr.Timing == timing && tr.Event == event })
}

// Trigger returns the named trigger in a database together with its table, or nils if there is none.
func (s *Snapshot) Trigger(db, name string) (*Table, *Trigger) {
	for _, t := range s.ownersOf(db, name) {
		if i := t.TriggerIndex(name); i >= 0 {
			return t, t.Triggers[i]
		}
	}
	return nil, nil
}

// TriggerIndex returns the index in Triggers of the named trigger, or -1.
func (t *Table) TriggerIndex(name string) int {
	return slices.IndexFunc(t.Triggers, func(tr *Trigger) bool { return strings.EqualFold(tr.Name, name) })
}

// TriggerOrder is the FOLLOWS or PRECEDES clause, which positions a new trigger relative to another with the same timing and event.
// The zero value puts it last.
type TriggerOrder struct {
	Precedes bool
	Other    string
}

// CodeNoOtherTrigger is ER_REFERENCED_TRG_DOES_NOT_EXIST.
const CodeNoOtherTrigger = 3011

// Header returns what program.Compile needs of a trigger of t.
func (tr *Trigger) Header(t *Table) *program.Header {
	return &program.Header{
		Kind: program.Trigger, Name: program.Name{DB: t.DB, Name: tr.Name}, Timing: tr.Timing, On: tr.Event, Body: tr.Body,
	}
}

// Variables returns the columns of t as its triggers see them.
func (t *Table) Variables() (columns []*program.Variable) {
	for _, c := range t.Columns {
		columns = append(columns, &program.Variable{Name: c.Name, Type: c.Type, Hidden: c.Hidden})
	}
	return columns
}

// CreateTriggerText prints a trigger as SHOW CREATE TRIGGER does.
func CreateTriggerText(t *Table, tr *Trigger) string {
	return "CREATE " + tr.definerText() + " TRIGGER " + sqlquote.Identifier(tr.Name) + " " + tr.Timing + " " + tr.Event +
		" ON " + sqlquote.Identifier(t.Name) + " FOR EACH ROW " + tr.Body
}

// definerText returns the DEFINER clause of a CREATE statement.
func (o *Origin) definerText() string {
	at := max(strings.LastIndexByte(o.Definer, '@'), 0)
	return "DEFINER=" + sqlquote.Identifier(o.Definer[:at]) + "@" + sqlquote.Identifier(o.Definer[min(at+1, len(o.Definer)):])
}
