// Package redact removes passwords and other credentials from the text of statements.
package redact

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// secret replaces passwords and password hashes wherever others can read a statement: in the process list, logs and statistics.
const secret = "<secret>"

// Statement returns the text of a statement without credentials. It does not modify node, which is the text's syntax tree.
func Statement(node ast.StmtNode, text string, mode mysql.SQLMode) string {
	_, defines := node.(*program.CreateStmt)
	if (defines || dialect.MayReadFiles(text)) && HasFileCredentials(text, mode) && readsFiles(text, mode) {
		text = withoutFileCredentials(text, mode)
	}
	var shown ast.Node
	switch n := node.(type) {
	case *dialect.CreateUserStmt:
		c := *n.CreateUserStmt
		c.Specs, c.CommentOrAttributeOption = withoutSecrets(n.Specs), withoutComment(n.CommentOrAttributeOption)
		shown = &dialect.CreateUserStmt{CreateUserStmt: &c, DefaultRoles: n.DefaultRoles}
	case *ast.AlterUserStmt:
		c := *n
		c.Specs, c.CurrentAuth, shown = withoutSecrets(n.Specs), withoutSecret(n.CurrentAuth), &c
		c.CommentOrAttributeOption = withoutComment(n.CommentOrAttributeOption)
	case *ast.GrantStmt:
		c := *n
		c.Users, shown = withoutSecrets(n.Users), &c
	case *ast.SetPwdStmt:
		c := *n
		c.Password, shown = secret, &c
	case *dialect.SetStmt: // a user variable may hold the text of a statement with a password
		if mentionsSecret(text, mode) {
			return replaceStrings(text, mode, func(syntax.Token) string { return "'" + secret + "'" })
		}
		return text
	case *dialect.ReplicationStmt:
		return withoutPassword(text, mode)
	case *ast.PrepareStmt:
		if mentionsSecret(n.SQLText, mode) {
			return "PREPARE " + n.Name + " FROM '" + secret + "'"
		}
		return text
	default:
		if takesStorageURL(n) || passesBucketKeys(n, text) {
			return replaceStrings(text, mode, func(t syntax.Token) string { return hideStorageKeys(t, mode) })
		}
		return text
	}
	var b strings.Builder
	if err := shown.Restore(format.NewRestoreCtx(format.DefaultRestoreFlags, &b)); err != nil {
		return "'" + secret + "'"
	}
	return b.String()
}

func withoutSecrets(specs []*ast.UserSpec) []*ast.UserSpec {
	out := make([]*ast.UserSpec, len(specs))
	for i, spec := range specs {
		c := *spec
		c.AuthOpt = withoutSecret(spec.AuthOpt)
		out[i] = &c
	}
	return out
}

// withoutComment returns a copy of an account's COMMENT or ATTRIBUTE option with the value redacted.
func withoutComment(o *ast.CommentOrAttributeOption) *ast.CommentOrAttributeOption {
	if o == nil {
		return nil
	}
	c := *o
	c.Value = secret
	return &c
}

func withoutSecret(o *ast.AuthOption) *ast.AuthOption {
	if o == nil {
		return nil
	}
	c := *o
	if c.ByAuthString {
		c.AuthString = secret
	}
	if c.ByHashString {
		c.HashString = secret
	}
	return &c
}

// replaceStrings returns text with its comments removed and each string literal replaced by the result of with.
func replaceStrings(text string, mode mysql.SQLMode, with func(t syntax.Token) string) string {
	return syntax.Replace(text, mode, func(t syntax.Token) string {
		switch t.Kind {
		case syntax.String:
			return with(t)
		case syntax.Comment:
			return " "
		}
		return ""
	})
}

// mentionsSecret reports whether text contains IDENTIFIED or SET PASSWORD, one of which occurs in every statement that sets a
// password, or the credentials of a URL. It also searches string literals, because PREPARE can take its text from a variable.
func mentionsSecret(text string, mode mysql.SQLMode) bool {
	var before syntax.Token
	s := syntax.New(text, mode)
	for {
		t := s.Next()
		switch {
		case t.Kind == syntax.End:
			return false
		case t.Is("identified"), t.Is("password") && before.Is("set"):
			return true
		case t.Kind == syntax.String && (objectstore.MentionsCredentials(t.Value(mode)) || mentionsSecret(t.Value(mode), mode)):
			return true
		}
		before = t
	}
}

// withoutPassword redacts the values of SOURCE_PASSWORD and MASTER_PASSWORD.
func withoutPassword(text string, mode mysql.SQLMode) string {
	parts := syntax.Parts(text, mode)
	if i := parts.Index("source_password|master_password ="); i >= 0 && i+2 < len(parts) {
		return text[:parts[i+2].From] + "'" + secret + "'" + withoutPassword(text[parts[i+2].To():], mode)
	}
	return text
}

// takesStorageURL reports whether a statement can contain an object store URL.
func takesStorageURL(node ast.Node) bool {
	switch n := node.(type) {
	case *dialect.BackupStmt, *dialect.BackupScheduleStmt, *dialect.CopyStmt, *ast.ImportIntoStmt, *ast.LoadDataStmt:
		return true
	case *ast.ExplainStmt:
		return takesStorageURL(n.Stmt)
	case *ast.TraceStmt:
		return takesStorageURL(n.Stmt)
	}
	return false
}

// hideStorageKeys redacts the credentials in a string literal that holds an object store URL. It returns other strings unchanged.
func hideStorageKeys(t syntax.Token, mode mysql.SQLMode) string {
	value := t.Value(mode)
	if !objectstore.IsURL(value) && !objectstore.MentionsCredentials(value) {
		return t.Text
	}
	shown := objectstore.Redact(value)
	if shown == value {
		return t.Text
	}
	return syntax.Quote(shown, mode)
}
