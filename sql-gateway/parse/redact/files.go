package redact

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// The table functions that read files can be in any statement, in the body of a stored program, and in the strings that it
// prepares. Their credentials are therefore found in the text, and not in a syntax tree.

// HasFileCredentials reports whether a text may use such a function or COPY, and has credentials of an object store.
func HasFileCredentials(text string, mode mysql.SQLMode) bool {
	return (dialect.MayReadFiles(text) || mayExport(text, mode)) &&
		(objectstore.MentionsCredentials(text) || anyString(text, mode, hasCredentials))
}

// mayExport reports whether a program has a COPY statement, or a string that begins one.
func mayExport(text string, mode mysql.SQLMode) bool {
	parts := syntax.Parts(text, mode)
	for i, p := range parts {
		if p.Word == "copy" && (parts.Match(i+1, "(") || parts.Match(i+2, "to|(") || parts.Match(i+2, ".") && parts.Match(i+4, "to|(")) {
			return true
		}
	}
	return anyString(text, mode, func(s string) bool {
		inner := syntax.New(s, mode)
		return inner.Next().Is("copy")
	})
}

// readsFiles reports whether a statement calls such a function, or defines a program.
func readsFiles(text string, mode mysql.SQLMode) bool {
	return program.KindOf(text, mode) != "" || dialect.CallsFileFunction(text, mode)
}

// passesBucketKeys reports whether a statement has the URL of a bucket with credentials, which a routine or trigger may pass to a
// table function. The text of DDL is left alone, because the binary log has it.
func passesBucketKeys(node ast.Node, text string) bool {
	switch node.(type) {
	case ast.DMLNode, *ast.DoStmt:
		return (strings.Contains(text, "s3://") || strings.Contains(text, "S3://")) && objectstore.MentionsCredentials(text)
	}
	return false
}

// withoutFileCredentials redacts a text for which HasFileCredentials holds. If a URL is put together from several strings, any
// of them may be a key, so all are hidden.
func withoutFileCredentials(text string, mode mysql.SQLMode) string {
	isFragment := func(s string) bool { return hasCredentials(s) && (!isBucketURL(s) || strings.HasSuffix(s, "=")) }
	if anyString(text, mode, isFragment) {
		return replaceStrings(text, mode, func(syntax.Token) string { return "'" + secret + "'" })
	}
	return replaceStrings(text, mode, func(t syntax.Token) string { return hideStorageKeys(t, mode) })
}

func isBucketURL(s string) bool {
	return len(s) > len("s3://") && strings.EqualFold(s[:len("s3://")], "s3://")
}

func hasCredentials(s string) bool {
	return objectstore.MentionsCredentials(s) || isBucketURL(s) && objectstore.HasCredentials(s)
}

// anyString reports whether test holds for the value of a string literal in text.
func anyString(text string, mode mysql.SQLMode, test func(string) bool) bool {
	s := syntax.New(text, mode)
	for t := s.Next(); t.Kind != syntax.End; t = s.Next() {
		if t.Kind == syntax.String && test(t.Value(mode)) {
			return true
		}
	}
	return false
}
