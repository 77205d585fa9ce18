package syntax

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/spelling"
)

// verbs begin statements.
var verbs = strings.Fields("ADMIN ALTER ANALYZE BEGIN CALL COMMIT CREATE DELETE DESCRIBE DROP EXECUTE EXPLAIN FLUSH GRANT IMPORT INSERT KILL LOAD LOCK " +
	"OPTIMIZE PREPARE RENAME REPLACE REVOKE ROLLBACK SAVEPOINT SELECT SHOW START TRUNCATE UNLOCK UPDATE VALUES WITH")

// Unexpected is the message of error 1064 about the token at a place of a statement. It ends as MySQL's does, for clients that read the place.
func Unexpected(text string, at int, mode mysql.SQLMode) string {
	s := New(text[at:], mode)
	token := s.Next()
	at += token.From
	begin := strings.LastIndexByte(text[:at], '\n') + 1
	place := fmt.Sprintf(" at column %d", utf8.RuneCountInString(text[begin:at])+1)
	if first := New(text, mode); first.Next().From == at && token.Kind == Word {
		if verb := spelling.Nearest(token.Text, verbs); verb != "" && !strings.EqualFold(verb, token.Text) {
			place += " (did you mean " + verb + "?)"
		}
	}
	return unexpected(text, at, token, place)
}

// UnexpectedWithin is Unexpected for a part of a statement, whose columns are not those of the statement.
func UnexpectedWithin(text string, at int, mode mysql.SQLMode) string {
	s := New(text[at:], mode)
	token := s.Next()
	return unexpected(text, at+token.From, token, "")
}

func unexpected(text string, at int, token Token, place string) string {
	const shown = 80
	what := "end of the statement"
	if token.Kind != End {
		what = "'" + clip(token.Text, shown) + "'"
	}
	return fmt.Sprintf("You have an error in your SQL syntax; unexpected %s%s near '%s' at line %d", what, place, clip(text[at:], shown), 1+strings.Count(text[:at], "\n"))
}

// clip cuts a text to at most n bytes, between characters.
func clip(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for n > 0 && !utf8.RuneStart(text[n]) {
		n--
	}
	return text[:n]
}
