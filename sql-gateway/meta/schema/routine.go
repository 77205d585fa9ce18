package schema

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/sqlquote"
)

// Kinds of routines beside EventKind, as errors name them.
const (
	ProcedureKind = "PROCEDURE"
	FunctionKind  = "FUNCTION"
)

// Routine is a stored procedure, function or event. Immutable once published.
type Routine struct {
	ID   int64  `json:"id"`
	DBID int64  `json:"db_id"`
	DB   string `json:"-"`
	Name string `json:"name"`
	Kind string `json:"kind"`
	// ParamText and Body are as they were written.
	ParamText string         `json:"param_text"`
	Params    []RoutineParam `json:"params,omitempty"`
	// Returns is the type of a function's result, ReturnText as it was written.
	Returns    *tipb.FieldType `json:"returns,omitempty"`
	ReturnText string          `json:"return_text,omitempty"`
	Body       string          `json:"body"`
	Traits
	Origin
	Modified int64 `json:"modified"` // unix microseconds
	// Granted is true if privileges on it are granted. Routines of older releases are also their definers'.
	Granted bool `json:"granted,omitempty"`
	// Schedule is that of an event; nil for others.
	Schedule *Schedule `json:"schedule,omitempty"`
}

// RoutineParam is a parameter.
type RoutineParam struct {
	Mode string          `json:"mode"` // IN, OUT or INOUT
	Name string          `json:"name"`
	Type *tipb.FieldType `json:"type"`
}

// Traits are the characteristics of a routine.
type Traits struct {
	Deterministic bool   `json:"deterministic,omitempty"`
	Access        string `json:"access"`   // such as READS SQL DATA
	Security      string `json:"security"` // DEFINER or INVOKER
	Comment       string `json:"comment,omitempty"`
}

// routineKey finds a routine: its database and name are in lower case.
type routineKey struct{ db, kind, name string }

func (r *Routine) key() routineKey {
	return routineKey{strings.ToLower(r.DB), r.Kind, strings.ToLower(r.Name)}
}

// Routine finds a procedure or function; nil if there is none.
func (s *Snapshot) Routine(kind, db, name string) *Routine {
	return s.routines[routineKey{strings.ToLower(db), kind, strings.ToLower(name)}]
}

// Routines lists the routines of a database by name.
func (s *Snapshot) Routines(db string) (list []*Routine) {
	for _, r := range s.routines {
		if strings.EqualFold(r.DB, db) {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, func(a, b *Routine) int {
		return strings.Compare(strings.ToLower(a.Name)+a.Kind, strings.ToLower(b.Name)+b.Kind)
	})
	return list
}

func (s *Snapshot) PutRoutine(r *Routine) {
	s.routines = maps.Clone(s.routines)
	if s.routines == nil {
		s.routines = make(map[routineKey]*Routine)
	}
	s.routines[r.key()] = r
}

// CreateRoutineText prints a routine as SHOW CREATE PROCEDURE and SHOW CREATE FUNCTION do.
func CreateRoutineText(r *Routine) string {
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE %s %s %s(%s)", r.definerText(), r.Kind, sqlquote.Identifier(r.Name), r.ParamText)
	if r.Returns != nil {
		b.WriteString(" RETURNS " + TypeString(r.Returns))
		if HasCollation(r.Returns) {
			b.WriteString(" CHARSET " + r.Returns.Charset)
			usual, err := value.DefaultCollation(r.Returns.Charset)
			if name := CollationName(r.Returns); name != r.DBCollate && (err != nil || name != usual.Name) {
				b.WriteString(" COLLATE " + name)
			}
		}
	}
	if r.Access != "CONTAINS SQL" {
		b.WriteString("\n    " + r.Access)
	}
	if r.Deterministic {
		b.WriteString("\n    DETERMINISTIC")
	}
	if r.Security == "INVOKER" {
		b.WriteString("\n    SQL SECURITY INVOKER")
	}
	if r.Comment != "" {
		b.WriteString("\n    COMMENT " + QuoteText(r.Comment))
	}
	return b.String() + "\n" + r.Body
}

// DropRoutine forgets a routine.
func (s *Snapshot) DropRoutine(r *Routine) {
	s.routines = maps.Clone(s.routines)
	delete(s.routines, r.key())
}

// SetRoutines gives a new schema its routines.
func (s *Snapshot) SetRoutines(list []*Routine) {
	s.routines = make(map[routineKey]*Routine, len(list))
	for _, r := range list {
		s.routines[r.key()] = r
	}
}
