package reference

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	_ "github.com/scree-db/scree/sql-gateway/sqlerr" // corrects messages of the parser
)

// serverDirs hold the code of the server processes. Clients, which only compare error codes, are in cmd and internal.
var serverDirs = []string{
	"codec", "coprocessor", "executor", "internal/clusterclock", "internal/net", "raftstore", "server", "sql-gateway", "storage",
}

var (
	codeConstant     = regexp.MustCompile(`^([cC]ode|[eE]rr)[A-Z]`)
	errorConstructor = regexp.MustCompile(`(?i)err|warn|fail|note`)
	formatVerb       = regexp.MustCompile(`%[-+#0-9.*\[\]]*l*[a-zA-Z]`)
)

// TestReferenceErrors lists the codes that the servers' source names. A code has MySQL's message if the parser knows one, and
// otherwise the first message that the source passes with it.
func TestReferenceErrors(t *testing.T) {
	files := parseSources(t, "", serverDirs...)
	s := &errorScanner{codes: map[string]int{}, messages: map[int]string{}}
	for name, value := range parserConstants(t, "mysql/errcode.go") {
		s.codes[sqlParser+"/mysql."+name] = literalCode(value)
	}
	for _, file := range files {
		constants(file.File, func(name string, value ast.Expr) {
			code := literalCode(value)
			s.codes[file.dir+"."+name] = code
			if codeConstant.MatchString(name) {
				s.add(code, "")
			}
		})
	}
	for _, file := range files {
		for n := range ast.Preorder(file.File) {
			s.visit(file, n)
		}
	}
	require.Subset(t, slices.Collect(maps.Keys(s.messages)), []int{1062, 1235, 8175, 9007})
	for code := range describedCodes {
		s.add(code, "")
	}
	var b strings.Builder
	b.WriteString(Header("code", "message"))
	for _, code := range slices.Sorted(maps.Keys(s.messages)) {
		message := s.messages[code]
		if standard, ok := mysql.MySQLErrName[uint16(code)]; ok {
			message = standard.Raw
		}
		message = cmp.Or(describedCodes[code], message)
		assert.NotEmpty(t, message, "no message found for code %d: add it to describedCodes", code)
		b.WriteString(Row(strconv.Itoa(code), Text(strings.TrimSpace(formatVerb.ReplaceAllString(message, "…")))))
	}
	Check(t, "errors.md", "errors", b.String())
}

// describedCodes describes the codes for which the scan finds no message or a misleading one, and those that it cannot find.
var describedCodes = map[int]string{
	1021: "Disk full: %s",
	1064: "You have an error in your SQL syntax; %s",
	1105: "(any error without a code of its own)",
	1235: "This version of Scree doesn't yet support '%s'",
	1592: "(a replica may compute other values for this statement)",
	1815: "(an optimizer hint cannot be applied)",
	2003: "(a replication channel cannot connect to its source)",
	3666: "(a scalar column of JSON_TABLE got an array or an object)",
	3763: "Expression of generated column '%s' contains a disallowed function: %s",
	3769: "Default value expression of column '%s' contains a disallowed function",
	3770: "Default value expression of column '%s' contains a disallowed function: %s",
	3772: "(a generated column, default or index expression refers to a variable)",
	3814: "An expression of a check constraint '%s' contains disallowed function: %s",
	3815: "An expression of a check constraint '%s' contains disallowed function",
	3816: "(a check constraint refers to a variable)",
	4028: "A table must have at least one visible column.",
	8061: "(an optimizer hint is unknown or not supported)",
	8144: "(an option or a system variable has no effect)",
	8148: "Field '%s' is of a not supported type for TTL config, expect DATETIME, DATE or TIMESTAMP",
	8152: "Set TTL for a table referenced by foreign key is not allowed",
	8175: "Your query has been cancelled due to exceeding the allowed memory limit %s",
	8223: "data inconsistency: %s",
	8253: "Query execution was interrupted, identified as runaway query [%s]",
	8254: "Quarantined and interrupted because of being in runaway watch list",
	9001: "PD server timeout: %s",
	9006: "(the snapshot is older than the GC safe point)",
	9007: "(write conflict, or the transaction was rolled back)",
}

type errorScanner struct {
	codes    map[string]int // by package path and constant name; 0 for other constants
	messages map[int]string
}

func (s *errorScanner) add(code int, message string) {
	if code != 0 && s.messages[code] == "" {
		s.messages[code] = message
	}
}

func (s *errorScanner) visit(file sourceFile, n ast.Node) {
	var constructor ast.Expr
	switch n := n.(type) {
	case *ast.SelectorExpr:
		if file.importOf(types.ExprString(n.X)) == sqlParser+"/mysql" {
			s.add(s.resolve(file, n), "")
		}
	case *ast.FuncDecl:
		if n.Name.Name == "MySQLCode" {
			for inner := range ast.Preorder(n.Body) {
				if result, ok := inner.(*ast.ReturnStmt); ok {
					s.add(s.resolve(file, result.Results[0]), "")
				}
			}
		}
	case *ast.CallExpr:
		constructor = n.Fun
	case *ast.CompositeLit:
		constructor = n.Type
	}
	if constructor == nil {
		return
	}
	args := operands(n)
	for i, arg := range args {
		code := s.resolve(file, arg)
		_, known := s.messages[code]
		_, literal := arg.(*ast.BasicLit)
		if known && !literal || i == 0 && errorConstructor.MatchString(types.ExprString(constructor)) {
			s.add(code, firstMessage(args[i+1:]))
		}
	}
}

// resolve returns the error code that e stands for, or 0.
func (s *errorScanner) resolve(file sourceFile, e ast.Expr) int {
	switch e := e.(type) {
	case *ast.Ident:
		return s.codes[file.dir+"."+e.Name]
	case *ast.SelectorExpr:
		imported := file.importOf(types.ExprString(e.X))
		return s.codes[strings.TrimPrefix(imported, "github.com/scree-db/scree/")+"."+e.Sel.Name]
	}
	return literalCode(e)
}

// literalCode returns the value of a decimal literal of four digits, or 0.
func literalCode(e ast.Expr) int {
	if literal, ok := e.(*ast.BasicLit); ok && len(literal.Value) == 4 {
		if code, err := strconv.Atoi(literal.Value); err == nil && code >= 1000 {
			return code
		}
	}
	return 0
}

// firstMessage returns the first argument that is a sentence, unlike a SQLSTATE or a name.
func firstMessage(args []ast.Expr) string {
	for _, arg := range args {
		if message := messageOf(arg); strings.Contains(message, " ") {
			return message
		}
	}
	return ""
}

// messageOf returns the text of a literal, a concatenation or a call of fmt.Sprintf, with %s for what is not constant.
func messageOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return messageOf(e.X) + messageOf(e.Y)
		}
	case *ast.CallExpr:
		if types.ExprString(e.Fun) == "fmt.Sprintf" {
			return messageOf(e.Args[0])
		}
	}
	if s, ok := stringLiteral(e); ok {
		return s
	}
	return "%s"
}
