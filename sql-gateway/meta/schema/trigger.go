package schema

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
)

// Trigger runs for each row that a statement changes in its table.
type Trigger struct {
	Name string `json:"name"`
	// Timing is BEFORE or AFTER, Event INSERT, UPDATE or DELETE.
	Timing string `json:"timing"`
	Event  string `json:"event"`
	// Body is the statement that it runs, as it was written.
	Body string `json:"body"`
	Origin
}

// Origin is who has created a stored program, when, and what the meaning of its text depends on.
type Origin struct {
	Definer string `json:"definer"` // user@host
	SQLMode string `json:"sql_mode"`
	// Charset and Collate are character_set_client and collation_connection, DBCollate the collation of the database.
	Charset   string `json:"charset"`
	Collate   string `json:"collate"`
	DBCollate string `json:"db_collate"`
	Created   int64  `json:"created"` // unix microseconds
}

// Triggers of a row change, as Table.Fires asks for them.
const (
	Before = "BEFORE"
	After  = "AFTER"

	OnInsert = "INSERT"
	OnUpdate = "UPDATE"
	OnDelete = "DELETE"
)

// Fires reports whether the table has triggers of a kind.
func (t *Table) Fires(timing, event string) bool {
	return slices.ContainsFunc(t.Triggers, func(tr *Trigger) bool { return tr.Timing == timing && tr.Event == event })
}

// Trigger finds a trigger of a database with its table; nil if there is none.
func (s *Snapshot) Trigger(db, name string) (*Table, *Trigger) {
	for _, t := range s.Tables(db) {
		if i := t.TriggerIndex(name); i >= 0 {
			return t, t.Triggers[i]
		}
	}
	return nil, nil
}

func (t *Table) TriggerIndex(name string) int {
	return slices.IndexFunc(t.Triggers, func(tr *Trigger) bool { return strings.EqualFold(tr.Name, name) })
}

// TriggerOrder is the place of a new trigger: behind or in front of another one of its kind. The zero value is the last place.
type TriggerOrder struct {
	Precedes bool
	Other    string
}

// CodeNoOtherTrigger is ER_REFERENCED_TRG_DOES_NOT_EXIST.
const CodeNoOtherTrigger = 3011

// CreateTriggerText prints a trigger as SHOW CREATE TRIGGER does.
func CreateTriggerText(t *Table, tr *Trigger) string {
	return "CREATE " + tr.definerText() + " TRIGGER " + sqlquote.Identifier(tr.Name) + " " + tr.Timing + " " + tr.Event + " ON " + sqlquote.Identifier(t.Name) + " FOR EACH ROW " + tr.Body
}

// definerText is the definer as CREATE takes it.
func (o *Origin) definerText() string {
	at := max(strings.LastIndexByte(o.Definer, '@'), 0)
	return "DEFINER=" + sqlquote.Identifier(o.Definer[:at]) + "@" + sqlquote.Identifier(o.Definer[at+1:])
}
