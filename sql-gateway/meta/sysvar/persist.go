package sysvar

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// PersistAsGlobal puts SET GLOBAL in the place of SET PERSIST and RESET PERSIST in a text that did not parse, as the parser does not know them.
// Here SET GLOBAL persists, and SET GLOBAL ... = DEFAULT undoes it. changed is false if there is nothing of it.
func PersistAsGlobal(text string, mode mysql.SQLMode) (out string, changed bool, err error) {
	parts := syntax.Parts(text, mode)
	if len(parts) < 2 {
		return text, false, nil
	}
	if parts[0].Word == "reset" && parts[1].Word == "persist" {
		return resetText(parts[2:])
	}
	if parts[0].Word != "set" {
		return text, false, nil
	}
	var b strings.Builder
	end := 0
	for i, p := range parts[1:] {
		if before := parts[i]; i > 0 && (before.Word != "," || before.Depth > 0) {
			continue // no assignment begins here
		}
		if p.Word == "persist_only" || strings.HasPrefix(strings.ToLower(p.Text), "@@persist_only.") {
			return "", false, sqlerr.NotSupported("SET PERSIST_ONLY: a variable has one value for all gateways, which SET GLOBAL stores")
		}
		if p.Word == "persist" {
			b.WriteString(text[end:p.From] + "GLOBAL")
			end = p.To()
		}
	}
	return b.String() + text[end:], end > 0, nil
}

// resetText is RESET PERSIST for one variable, whose name has come.
func resetText(parts []syntax.Part) (out string, changed bool, err error) {
	ifExists := len(parts) > 2 && parts[0].Word == "if" && parts[1].Word == "exists"
	if ifExists {
		parts = parts[2:]
	}
	name := ""
	for len(parts) > 0 && parts[0].Word != ";" {
		part, ok := parts[0].Identifier()
		if !ok && parts[0].Word != "." {
			return "", false, nil
		}
		if parts = parts[1:]; !ok {
			part = "."
		}
		name += part
	}
	if name == "" {
		return "", false, sqlerr.NotSupported("RESET PERSIST for all variables: name one")
	}
	if _, known := Lookup(strings.ToLower(name)); !known && ifExists {
		return "DO 0", true, nil
	}
	return "SET GLOBAL " + name + " = DEFAULT", true, nil
}
