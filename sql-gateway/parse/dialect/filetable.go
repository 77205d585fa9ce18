package dialect

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// fileFunctions are the table functions that read files, with DuckDB's aliases. Each name begins with read_ or ends with _scan.
const fileFunctions = "read_parquet|parquet_scan|read_csv|read_csv_auto|read_json|read_json_auto|read_ndjson|read_ndjson_auto"

// FileTable is a table function that reads files, such as read_csv(['a.csv', 'b.csv'], header = true).
type FileTable struct {
	tableNode
	// Func is the function's name in lower case.
	Func string
	Args []FileArgument
}

// FileArgument is an argument of a FileTable.
type FileArgument struct {
	// Name is in lower case. It is empty for a positional argument.
	Name string
	Form ArgumentForm
	// Keys has the key of each value of a StructArgument.
	Keys   []string
	Values []ast.ExprNode
}

// ArgumentForm is the syntax of a FileArgument.
type ArgumentForm int

// The forms of arguments.
const (
	ScalarArgument ArgumentForm = iota // one expression
	ListArgument                       // [a, b]
	StructArgument                     // {'key': a}
)

// argumentCalls has the internal form of each ArgumentForm. The first argument of the call is the name.
var argumentCalls = []string{"scree_scalar", "scree_list", "scree_struct"}

// Syntax implements Composite.
func (n *FileTable) Syntax() []any {
	parts := []any{n.Func + "("}
	for i := range n.Args {
		parts = append(append(parts, when(i > 0, ", ")), n.Args[i].syntax()...)
	}
	return append(parts, ")")
}

func (a *FileArgument) syntax() []any {
	parts := []any{verbatim(when(a.Name != "", a.Name+" = "))}
	switch a.Form {
	case ListArgument:
		return append(parts, "[", a.Values, "]")
	case StructArgument:
		parts = append(parts, "{")
		for i, key := range a.Keys {
			parts = append(parts, when(i > 0, ", "), verbatim(syntax.Quote(key, 0)), ": ", &a.Values[i])
		}
		return append(parts, "}")
	}
	return append(parts, a.Values)
}

func (n *FileTable) Accept(v ast.Visitor) (ast.Node, bool) { return acceptComposite(n, v) }
func (n *FileTable) Restore(ctx *format.RestoreCtx) error  { return restore(ctx, n.Syntax()...) }

// MayReadFiles reports whether a text has the name of a FileTable anywhere, even in a string. It does not allocate.
func MayReadFiles(text string) bool {
	for at := 0; ; at++ {
		next := strings.IndexByte(text[at:], '_')
		if next < 0 {
			return false
		}
		if at += next; !hasWordAt(text, at-len("read"), "read") && !hasWordAt(text, at+1, "scan") {
			continue
		}
		for name := range strings.SplitSeq(fileFunctions, "|") {
			if hasWordAt(text, at-strings.IndexByte(name, '_'), name) {
				return true
			}
		}
	}
}

// CallsFileFunction reports whether a text has a call of a FileTable, outside of strings and comments.
func CallsFileFunction(text string, mode mysql.SQLMode) bool {
	return syntax.Parts(text, mode).Has(fileFunctions + " (")
}

func hasWordAt(text string, at int, word string) bool {
	return at >= 0 && at+len(word) <= len(text) && strings.EqualFold(text[at:at+len(word)], word)
}

// fileTable rewrites a FileTable to a lateral derived table. It leaves arguments that it cannot read to the parser, which fails.
//
//	read_csv(['a', 'b'], skip := 1)  =>  LATERAL (SELECT scree_files('read_csv', scree_list('', 'a', 'b'), scree_scalar('skip', 1)))
func (r *rewriter) fileTable(i int) {
	if !r.startsTable(i) {
		return
	}
	last := r.ClosingParen(i + 1)
	args := []string{"'" + r.Word(i) + "'"}
	for _, item := range r.items(i+2, last) {
		arg := r.fileArgument(item[0], item[1])
		if arg == "" {
			return
		}
		args = append(args, arg)
	}
	alias := ""
	if r.lacksAlias(last) {
		alias = " AS " + r.defaultAlias(i)
	}
	if r.Word(i-1) == "lateral" {
		i--
	}
	r.substitute(i, last+1, "LATERAL (SELECT ", filesCall+"("+strings.Join(args, ", ")+"))"+alias)
}

// defaultAlias returns the name of the function at token i, with a number if an earlier table of the clause has that name.
func (r *rewriter) defaultAlias(i int) string {
	earlier := 0
	for k := max(r.PreviousOf(i, clauseKeywords), r.OpeningParen(i)) + 1; k < i; k++ {
		if r.Tokens[k].Depth == r.Tokens[i].Depth && r.Match(k, r.Word(i)+" (") && r.lacksAlias(r.ClosingParen(k+1)) {
			earlier++
		}
	}
	return r.Word(i) + when(earlier > 0, "_"+strconv.Itoa(earlier))
}

// items returns the first and the end token of each item of the comma-separated list [from, end). A final comma is allowed.
func (r *rewriter) items(from, end int) (items [][2]int) {
	depth := 0
	for k := from; k < end; k++ {
		switch r.Word(k) {
		case "(", "[", "{":
			depth++
		case ")", "]", "}":
			depth--
		case ",":
			if depth == 0 {
				items, from = append(items, [2]int{from, k}), k+1
			}
		}
	}
	if from < end {
		items = append(items, [2]int{from, end})
	}
	return items
}

// fileArgument returns the internal form of the argument [from, end), or "" if it is malformed.
func (r *rewriter) fileArgument(from, end int) string {
	args := []string{"''"}
	if name, ok := r.At(from).Identifier(); ok && r.Match(from+1, "=|:=") && isOptionName(name) {
		if args[0], from = "'"+name+"'", from+2; r.Match(from-1, "= >") {
			from++
		}
	}
	form, values := ScalarArgument, [][2]int{{from, end}}
	switch r.Word(from) + r.Word(end-1) {
	case "[]":
		form, values = ListArgument, r.items(from+1, end-1)
	case "{}":
		form, values = StructArgument, r.items(from+1, end-1)
	}
	for _, v := range values {
		if form == StructArgument {
			key, ok := r.At(v[0]).Identifier()
			if r.At(v[0]).Kind == syntax.String {
				key, ok = r.At(v[0]).Value(r.mode), true
			}
			if !ok || r.Word(v[0]+1) != ":" {
				return ""
			}
			args, v[0] = append(args, syntax.Quote(key, r.mode)), v[0]+2
		}
		if v[0] >= v[1] {
			return ""
		}
		args = append(args, r.span(v[0], v[1]))
	}
	return argumentCalls[form] + "(" + strings.Join(args, ", ") + ")"
}

func isOptionName(name string) bool {
	return name != "" && strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789_") == ""
}

// decodeFileTable returns the node for a call of filesCall, or nil if that is malformed: a client can write internal forms too.
func decodeFileTable(args []ast.ExprNode) *FileTable {
	if len(args) == 0 || !syntax.IsOneOf(literalText(args[0]), fileFunctions) {
		return nil
	}
	n := &FileTable{Func: literalText(args[0])}
	for _, arg := range args[1:] {
		call, ok := arg.(*ast.FuncCallExpr)
		if !ok || len(call.Args) == 0 {
			return nil
		}
		form := ArgumentForm(slices.Index(argumentCalls, call.FnName.L))
		a := FileArgument{Name: strings.ToLower(literalText(call.Args[0])), Form: form, Values: call.Args[1:]}
		switch {
		case a.Name != "" && !isOptionName(a.Name):
			return nil
		case a.Form == StructArgument && len(a.Values)%2 == 0:
			a.Values = nil
			for pair := range slices.Chunk(call.Args[1:], 2) {
				a.Keys, a.Values = append(a.Keys, literalText(pair[0])), append(a.Values, pair[1])
			}
		case a.Form != ListArgument && (a.Form != ScalarArgument || len(a.Values) != 1):
			return nil
		}
		n.Args = append(n.Args, a)
	}
	return n
}
