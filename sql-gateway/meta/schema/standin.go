package schema

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/beyond"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// MySQL 8.4 accepts every definition that is printed or logged. The parts that it lacks are in comments that only Scree reads.
// Where MySQL needs something in their place, it gets a stand-in. That of a view or program has the same name and interface, so
// that other definitions can refer to it, and fails when it is used.
//
// Such comments are gone from a program before it is stored, unless an earlier release has stored it. They are not code there, so
// they are printed as ordinary comments.

// vectorStandIn has the same encoding in the binary log as a vector.
const vectorStandIn = "longblob"

// The bodies of stand-ins. The sum overflows, and the error quotes it.
const (
	failingExpression = "~0 + LENGTH('this definition needs Scree')"
	failingStatement  = "SIGNAL SQLSTATE '0A000' SET MESSAGE_TEXT = 'this definition needs Scree'"
)

// hiddenIf returns a clause, which begins with a space, and hides it if it is Scree's own.
func hiddenIf(own bool, clause string) string {
	if !own || clause == "" {
		return clause
	}
	return " " + syntax.Hide(strings.TrimPrefix(clause, " "), 0)
}

// MySQL's limits on the characters in the comment of a table, and in that of a column or index.
const tableCommentMax, elementCommentMax = 2048, 1024

func exceeds(comment string, limit int) bool { return utf8.RuneCountInString(comment) > limit }

// commentClause returns the clause for a comment, which begins with keyword. MySQL gets no comment that exceeds its limit.
func commentClause(keyword, comment string, limit int) string {
	if comment == "" {
		return ""
	}
	return hiddenIf(exceeds(comment, limit), keyword+QuoteText(comment))
}

// listElement returns an element of the list in CREATE TABLE with the comma before it, and hides both if it is Scree's own.
func listElement(own bool, text string) string {
	if own {
		return "\n  " + syntax.Hide(", "+text, 0)
	}
	return ",\n  " + text
}

// tidbOption returns an option in TiDB's comment for a feature, unless a name in it would end that comment.
func tidbOption(feature, text string) string {
	if strings.Contains(text, "*/") {
		return hiddenIf(true, text)
	}
	return " /*T![" + feature + "] " + text + " */"
}

func columnTypeText(ft *tipb.FieldType, style Style) string {
	if column.IsVector(ft) {
		return syntax.StandIn(vectorStandIn, style.typeText(ft), 0)
	}
	return style.typeText(ft)
}

// collateClause returns a COLLATE clause that begins with keyword. MySQL gets its closest collation for one of MariaDB's.
func collateClause(keyword, name string) string {
	other := beyond.Collation(name)
	if other == "" {
		return keyword + name
	}
	return " /*!80000" + strings.Replace(syntax.StandIn(keyword+other, keyword+name, 0), other, other+" */ /*M!"+keyword+name+" */", 1)
}

// isOwnGenerated reports whether MySQL lacks something in the column's generation. It then has an ordinary column.
func (c *Column) isOwnGenerated() bool {
	return c.Generated != nil && beyond.Expression(c.Generated.Expr)
}

// generationClause is generatedText in a form that MySQL accepts. The log has the values of its ordinary column, but a dump may
// omit them, and must then fail instead of storing NULL or 0. MariaDB skips the default, which it would evaluate in DDL.
func generationClause(c *Column) string {
	if !c.isOwnGenerated() {
		return generatedText(c)
	}
	return " " + syntax.StandIn("/*!80013 DEFAULT ("+failingExpression+") */", generatedText(c)[1:], 0)
}

// isOwnCheck reports whether MySQL refuses a check of t: for its expression, or because a foreign key changes its columns.
func (t *Table) isOwnCheck(c *Check) bool {
	return beyond.Check(c.Expr) || slices.ContainsFunc(t.ForeignKeys, func(f *ForeignKey) bool {
		inKey := func(in *Column) bool { return slices.Contains(f.Columns, in.ID) }
		return f.changesChild() && slices.ContainsFunc(t.columnsIn(c.Expr), inKey)
	})
}

// changesChild reports whether an action of f assigns to its columns.
func (f *ForeignKey) changesChild() bool {
	return f.OnUpdate == Cascade || f.OnUpdate == SetNull || f.OnDelete == SetNull
}

// hasOnlyOwnKeys reports whether there are indexes that begin with c, and MySQL gets none of them.
func (t *Table) hasOnlyOwnKeys(c *Column) bool {
	keys := slices.Concat(t.withDeferred(), t.Arrays)
	keys = slices.DeleteFunc(keys, func(ix *Index) bool { return ix.Columns[0].Offset != c.Offset })
	return len(keys) > 0 && !slices.ContainsFunc(keys, func(ix *Index) bool { return !t.isOwnIndex(ix) })
}

// HasOwnIndex reports whether t has an index of this name that MySQL does not get.
func (t *Table) HasOwnIndex(name string) bool {
	drop := "DROP KEY " + sqlquote.Identifier(name)
	return slices.ContainsFunc(t.ownElements(), func(e ownElement) bool { return strings.EqualFold(e.drop, drop) })
}

// isOwnIndex reports whether MySQL lacks something in an expression of the index.
func (t *Table) isOwnIndex(ix *Index) bool {
	for _, p := range ix.Columns {
		if c := t.Columns[p.Offset]; c.Hidden && beyond.Expression(c.Generated.Expr) {
			return true
		}
	}
	return false
}

// StandInQuery returns the query of the stand-in for a view.
func StandInQuery(v *Table) string {
	fields := make([]string, len(v.Columns))
	for i, c := range v.Columns {
		value := "NULL"
		if HasCollation(c.Type) { // other views may give it a collation
			value = "CONVERT(NULL USING " + c.Type.Charset + ")"
		}
		fields[i] = value + " AS " + sqlquote.Identifier(ReplicaViewColumn(c.Name, i+1))
	}
	return "SELECT " + strings.Join(fields, ", ") + " FROM DUAL WHERE " + failingExpression
}

// isOwn reports whether MySQL refuses a program of this origin. columns are those of a trigger's table.
func (o *Origin) isOwn(h *program.Header, columns []*program.Variable) bool {
	return beyond.Program(h, program.Options{Mode: syntax.ModeOf(o.SQLMode), ResolveType: o.VariableType, Columns: columns})
}

// PortableTrigger returns text, which creates tr and ends with its body, in a form that MySQL accepts.
func PortableTrigger(text string, t *Table, tr *Trigger) string {
	mode := syntax.ModeOf(tr.SQLMode)
	head, text := strings.TrimSuffix(text, tr.Body), syntax.CloseHidden(text, mode)
	if !tr.isOwn(tr.Header(t), t.Variables()) {
		return text
	}
	return syntax.StandIn(head+failingStatement, text, mode)
}

// PortableRoutine returns the statement that create makes of a routine or event, in a form that MySQL accepts.
func PortableRoutine(r *Routine, create func(*Routine) string) string {
	h, mode := r.Header(), syntax.ModeOf(r.SQLMode)
	text := syntax.CloseHidden(create(r), mode)
	h.Wasm = r.Module != ""
	if !r.isOwn(h, nil) && (r.Returns == nil || beyond.Collation(CollationName(r.Returns)) == "") {
		return text
	}
	other := *r
	other.Module, other.Aggregate, other.Body = "", false, failingStatement
	params := make([]string, len(r.Params))
	for i, p := range r.Params {
		if params[i] = sqlquote.Identifier(p.Name) + " " + TypeString(standInType(p.Type)); r.Kind == ProcedureKind {
			params[i] = p.Mode + " " + params[i]
		}
	}
	if other.ParamText = strings.Join(params, ", "); r.Returns != nil {
		other.Returns, other.Body = standInType(r.Returns), "RETURN "+failingExpression
	}
	return syntax.StandIn(create(&other), text, mode)
}

// standInType returns the type of a parameter or result of a stand-in.
func standInType(ft *tipb.FieldType) *tipb.FieldType {
	if column.IsVector(ft) || beyond.Collation(CollationName(ft)) != "" {
		return &tipb.FieldType{Tp: column.TypeLongBlob, Flen: column.MaxData, Charset: binaryCharset, Collate: -63}
	}
	return ft
}
