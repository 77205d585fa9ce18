package mysqlimport

import (
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
)

// MySQL error codes.
const (
	codeDatabaseExists       = 1007
	codeDatabaseAccessDenied = 1044
	codeAccessDenied         = 1045
	codeUnknownColumn        = 1054
	codeParse                = 1064
	codeNoSuchTable          = 1146
	codeSyntax               = 1149
	codeUnknownVariable      = 1193
	codeLockWaitTimeout      = 1205
	codeDeadlock             = 1213
	codeSpecificAccessDenied = 1227
	codeNotSupported         = 1235
	codeNoSuchRoutine        = 1305
	codeXAResourceManager    = 1401
	codeUnknownPrivilege     = 3929
)

func quoteText(text string) string { return sqlquote.Text(text) }

// quoteTexts returns a list of string literals.
func quoteTexts(texts []string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = quoteText(text)
	}
	return strings.Join(quoted, ", ")
}
