package syntax

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/spelling"
)

// statementKeywords are the keywords that start a statement. They are the candidates for spelling suggestions.
var statementKeywords = strings.Fields("ADMIN ALTER ANALYZE BEGIN CALL COMMIT CREATE DELETE DESCRIBE DROP EXECUTE EXPLAIN " +
	"FLUSH GRANT IMPORT INSERT KILL LOAD LOCK " +
	"OPTIMIZE PREPARE RENAME REPLACE REVOKE ROLLBACK SAVEPOINT SELECT SHOW START TRUNCATE UNLOCK UPDATE VALUES WITH")

// Unexpected returns the message of syntax error 1064 for the token at the given offset of a statement. The message ends like
// MySQL's ("near '...' at line n"), because some clients parse the position from it.
func Unexpected(text string, at int, mode mysql.SQLMode) string {
	s := New(text[at:], mode)
	token := s.Next()
	at += token.From
	lineStart := strings.LastIndexByte(text[:at], '\n') + 1
	detail := fmt.Sprintf(" at column %d", utf8.RuneCountInString(text[lineStart:at])+1)
	if first := New(text, mode); first.Next().From == at && token.Kind == Word {
		if verb := spelling.Nearest(token.Text, statementKeywords); verb != "" && !strings.EqualFold(verb, token.Text) {
			detail += " (did you mean " + verb + "?)"
		}
	}
	if advice := syntaxAdvice(text, at, mode); advice != "" {
		detail += " (" + advice + ")"
	}
	return unexpected(text, at, token, detail)
}

func unexpected(text string, at int, token Token, detail string) string {
	const excerptMax = 80
	what := "end of the statement"
	if token.Kind != End {
		what = "'" + truncate(token.Text, excerptMax) + "'"
	}
	return fmt.Sprintf("You have an error in your SQL syntax; unexpected %s%s near '%s' at line %d",
		what, detail, truncate(text[at:], excerptMax), 1+strings.Count(text[:at], "\n"))
}

// truncate shortens text to at most n bytes without splitting a character.
func truncate(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for n > 0 && !utf8.RuneStart(text[n]) {
		n--
	}
	return text[:n]
}
