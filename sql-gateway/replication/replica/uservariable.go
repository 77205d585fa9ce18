package replica

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// withScheduleValues replaces the user variables in the schedule of CREATE EVENT or ALTER EVENT with their values from the bodies
// of USER_VAR events. If a variable has no usable value, it returns the unchanged text and that variable.
func withScheduleValues(text string, mode mysql.SQLMode, events [][]byte) (_, unknown string) {
	out := text
	for _, p := range slices.Backward(scheduleOf(syntax.Parts(text, mode))) {
		name, ok := p.UserVariable()
		if !ok {
			continue
		}
		literal := ""
		for _, body := range events {
			if logged, value := decodeUserVariable(body); strings.EqualFold(logged, name) {
				literal = value
			}
		}
		if literal == "" {
			return text, p.Text
		}
		out = out[:p.From] + "(" + literal + ")" + out[p.To():]
	}
	return out, ""
}

// scheduleOf returns the tokens between ON SCHEDULE and the body of CREATE EVENT or ALTER EVENT, or nil for other statements.
func scheduleOf(parts syntax.Tokens) syntax.Tokens {
	w := newWords(parts, "")
	if !w.Accept("create|alter") || w.SkipPast("event|table|index|view|trigger|procedure|function|user|role") != "event" {
		return nil
	}
	w.Skip("if|not|exists")
	if w.name(); w.Next() != "on" || w.Next() != "schedule" {
		return nil
	}
	from := w.Rest()
	w.SkipPast("do")
	return from[:len(from)-len(w.Rest())]
}

// Value types of a USER_VAR event.
const (
	userString = 0
	userDouble = 1
	userInt    = 2
)

// decodeUserVariable returns the name in a USER_VAR event, and the value as an SQL literal. The literal is empty for a malformed
// event, a decimal, or text with characters that depend on the character set or sql_mode. The layout is:
//
//	name length u32 | name | is NULL u8 | type u8 | collation u32 | value length u32 | value | is unsigned u8
func decodeUserVariable(body []byte) (name, literal string) {
	field, rest, ok := cutSized(body)
	if !ok || len(rest) == 0 {
		return "", ""
	}
	if name = string(field); rest[0] != 0 {
		return name, "NULL"
	}
	const valueAt = 6
	if len(rest) < valueAt {
		return name, ""
	}
	val, flags, ok := cutSized(rest[valueAt:])
	switch kind := rest[1]; {
	case !ok:
	case kind == userString && !bytes.ContainsFunc(val, func(r rune) bool { return r < ' ' || r > '~' || r == '\'' || r == '\\' }):
		return name, "'" + string(val) + "'"
	case len(val) != 8:
	case kind == userDouble:
		return name, strconv.FormatFloat(math.Float64frombits(binary.LittleEndian.Uint64(val)), 'e', -1, 64)
	case kind == userInt && len(flags) > 0 && flags[0]&1 != 0:
		return name, strconv.FormatUint(binary.LittleEndian.Uint64(val), 10)
	case kind == userInt:
		return name, strconv.FormatInt(int64(binary.LittleEndian.Uint64(val)), 10)
	}
	return name, ""
}

// cutSized splits b after a field that starts with its length in four bytes.
func cutSized(b []byte) (field, rest []byte, ok bool) {
	if len(b) < 4 || uint64(binary.LittleEndian.Uint32(b)) > uint64(len(b)-4) {
		return nil, nil, false
	}
	end := 4 + int(binary.LittleEndian.Uint32(b))
	return b[4:end], b[end:], true
}
