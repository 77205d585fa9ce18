package session

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// secret takes the place of passwords and their hashes in what others may read: the process list, logs, statistics.
const secret = "<secret>"

// hideSecrets gives a statement about passwords a text without them. What it executes stays as it is.
func hideSecrets(st *statement, mode mysql.SQLMode) {
	var shown ast.Node
	switch n := st.node.(type) {
	case *ast.CreateUserStmt:
		c := *n
		c.Specs, c.CommentOrAttributeOption, shown = withoutSecrets(n.Specs), withoutText(n.CommentOrAttributeOption), &c
	case *ast.AlterUserStmt:
		c := *n
		c.Specs, c.CurrentAuth, shown = withoutSecrets(n.Specs), withoutSecret(n.CurrentAuth), &c
		c.CommentOrAttributeOption = withoutText(n.CommentOrAttributeOption)
	case *ast.GrantStmt:
		c := *n
		c.Users, shown = withoutSecrets(n.Users), &c
	case *ast.SetPwdStmt:
		c := *n
		c.Password, shown = secret, &c
	case *ast.SetStmt: // a variable may take a statement about a password
		if namesSecret(st.text, mode) {
			st.text = replaceStrings(st.text, mode, func(syntax.Token) string { return "'" + secret + "'" })
		}
		return
	case *dialect.ReplicationStmt:
		st.text = withoutPassword(st.text, mode)
		return
	case *ast.BRIEStmt, *dialect.RestoreStmt, *ast.ImportIntoStmt, *ast.LoadDataStmt:
		st.text = replaceStrings(st.text, mode, hideStorageKeys)
		return
	case *ast.PrepareStmt:
		if namesSecret(n.SQLText, mode) {
			st.text = "PREPARE " + n.Name + " FROM '" + secret + "'"
		}
		return
	default:
		return
	}
	var b strings.Builder
	if err := shown.Restore(format.NewRestoreCtx(format.DefaultRestoreFlags, &b)); err != nil {
		st.text = "'" + secret + "'"
		return
	}
	st.text = b.String()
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

// withoutText leaves out what is written about an account.
func withoutText(o *ast.CommentOrAttributeOption) *ast.CommentOrAttributeOption {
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

// replaceStrings gives a statement without comments, and with other strings.
func replaceStrings(text string, mode mysql.SQLMode, with func(t syntax.Token) string) string {
	var out strings.Builder
	end := 0
	s := syntax.New(text, mode)
	for {
		t := s.Scan()
		other := ""
		switch t.Kind {
		case syntax.End:
			return out.String() + text[end:]
		case syntax.String:
			other = with(t)
		case syntax.Comment:
			other = " "
		default:
			continue
		}
		out.WriteString(text[end:t.From] + other)
		end = t.To()
	}
}

// namesSecret reports whether a text has the words that are in every statement with a password. A string may be such a statement, too: PREPARE takes
// them from variables.
func namesSecret(text string, mode mysql.SQLMode) bool {
	var before syntax.Token
	s := syntax.New(text, mode)
	for {
		t := s.Next()
		switch {
		case t.Kind == syntax.End:
			return false
		case t.Is("identified"), t.Is("password") && before.Is("set"):
			return true
		case t.Kind == syntax.String && namesSecret(t.Value(mode), mode):
			return true
		}
		before = t
	}
}

// withoutPassword hides the value of SOURCE_PASSWORD.
func withoutPassword(text string, mode mysql.SQLMode) string {
	var before [2]syntax.Token
	s := syntax.New(text, mode)
	for t := s.Next(); t.Kind != syntax.End; t = s.Next() {
		if before[1].Is("=") && (before[0].Is("source_password") || before[0].Is("master_password")) {
			return text[:t.From] + "'" + secret + "'" + withoutPassword(text[t.To():], mode)
		}
		before[0], before[1] = before[1], t
	}
	return text
}

// storageKeys are the parameters in the address of an object store that are credentials.
var storageKeys = []string{"secret-access-key", "access-key", "account-key", "session-token", "sas-token", "encryption-key"}

// hideStorageKeys hides the credentials in an address. Other strings stay.
func hideStorageKeys(t syntax.Token) string {
	if t.Form == syntax.Open {
		return t.Text
	}
	quote := t.Text[:1]
	parts := strings.Split(t.Text[1:len(t.Text)-1], "&")
	for i, part := range parts {
		name, _, _ := strings.Cut(part, "=")
		key := strings.ToLower(strings.ReplaceAll(name[strings.LastIndexByte(name, '?')+1:], "_", "-"))
		if slices.Contains(storageKeys, key) {
			parts[i] = name + "=" + secret
		}
	}
	return quote + strings.Join(parts, "&") + quote
}
