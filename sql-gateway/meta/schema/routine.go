package schema

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// Values of Routine.Kind, besides EventKind. Error messages use the same words.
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
	// ParamText and Body are the original source text.
	ParamText string         `json:"param_text"`
	Params    []RoutineParam `json:"params,omitempty"`
	// Returns is a function's result type, and ReturnText is its original source text.
	Returns    *tipb.FieldType `json:"returns,omitempty"`
	ReturnText string          `json:"return_text,omitempty"`
	Body       string          `json:"body"`
	program.Traits
	Origin
	Modified int64 `json:"modified"` // unix microseconds
	// Granted is true if only grants control access to the routine. It is false for routines created by older releases, whose
	// definers have all privileges on them implicitly.
	Granted bool `json:"granted,omitempty"`
	// Module is the digest of a WebAssembly function's module, and empty for a routine in SQL.
	Module    string `json:"module,omitempty"`
	Aggregate bool   `json:"aggregate,omitempty"`
	// Schedule is nil unless the routine is an event.
	Schedule *Schedule `json:"schedule,omitempty"`
}

// Header returns what program.Compile needs of a routine or event in SQL.
func (r *Routine) Header() *program.Header {
	return &program.Header{
		Kind: program.Kind(r.Kind), Name: program.Name{DB: r.DB, Name: r.Name}, Params: r.ParamText, Returns: r.ReturnText, Body: r.Body,
	}
}

// RoutineParam is a parameter of a procedure or function.
type RoutineParam struct {
	Mode string          `json:"mode"` // IN, OUT or INOUT
	Name string          `json:"name"`
	Type *tipb.FieldType `json:"type"`
}

// routineKey identifies a routine within its database. name is in lower case.
type routineKey struct{ kind, name string }

func (r *Routine) key() routineKey { return routineKey{r.Kind, strings.ToLower(r.Name)} }

// Routine returns the routine with the given kind and name, or nil.
func (s *Snapshot) Routine(kind, db, name string) *Routine {
	return s.routines.Get(strings.ToLower(db)).Get(routineKey{kind, strings.ToLower(name)})
}

// AllRoutines iterates in no particular order over the routines of all databases.
func (s *Snapshot) AllRoutines() iter.Seq[*Routine] { return s.routineByID.Values() }

// Routines returns the routines of a database, sorted by name.
func (s *Snapshot) Routines(db string) []*Routine {
	list := slices.Collect(s.routines.Get(strings.ToLower(db)).Values())
	slices.SortFunc(list, func(a, b *Routine) int {
		return strings.Compare(strings.ToLower(a.Name)+a.Kind, strings.ToLower(b.Name)+b.Kind)
	})
	return list
}

// PutRoutine adds or replaces a routine.
func (s *Snapshot) PutRoutine(r *Routine) {
	db := strings.ToLower(r.DB)
	inDB := s.routines.Get(db)
	inDB.Set(r.key(), r)
	s.routines.Set(db, inDB)
	s.routineByID.Set(r.ID, r)
	if r.Schedule != nil {
		s.events.Set(r.ID, r)
	}
}

// RoutineByID returns the routine with an id, or nil.
func (s *Snapshot) RoutineByID(id int64) *Routine { return s.routineByID.Get(id) }

// CreateRoutineText prints a routine as SHOW CREATE PROCEDURE and SHOW CREATE FUNCTION do.
func CreateRoutineText(r *Routine, style Style) string {
	var b strings.Builder
	kind := r.Kind
	if r.Aggregate {
		kind = "AGGREGATE " + kind
	}
	fmt.Fprintf(&b, "CREATE %s %s %s(%s)", r.definerText(), kind, sqlquote.Identifier(r.Name), r.ParamText)
	if r.Returns != nil {
		b.WriteString(" RETURNS " + style.typeText(r.Returns))
		if HasCollation(r.Returns) {
			b.WriteString(" CHARSET " + style.charset(r.Returns.Charset))
			name := CollationName(r.Returns)
			implied := name == r.DBCollate // without COLLATE, the database's applies to its character set
			if style != ForCopies {        // but not in MySQL
				isUsual := isMySQLDefault(r.Returns.Charset, name)
				implied = isUsual && (implied || style == AsMySQL && !strings.HasPrefix(r.DBCollate, r.Returns.Charset+"_"))
			}
			if !implied {
				b.WriteString(" COLLATE " + style.charset(name))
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
	if r.Module != "" {
		b.WriteString("\n    LANGUAGE WASM")
	}
	return b.String() + "\n" + r.Body
}

// DropRoutine removes a routine.
func (s *Snapshot) DropRoutine(r *Routine) {
	db := strings.ToLower(r.DB)
	inDB := s.routines.Get(db)
	if inDB.Delete(r.key()); inDB.Len() == 0 {
		s.routines.Delete(db)
	} else {
		s.routines.Set(db, inDB)
	}
	s.events.Delete(r.ID)
	s.routineByID.Delete(r.ID)
}
