package directplan

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// bindParams replaces each @name in the plan's SQL texts by a literal. given overrides the values of the field params. Unlike user
// variables, literals adapt to the collation of a column, and may follow ->>. A missing value is an error, and so is an unused one,
// whose name is probably misspelled.
func (p *plan) bindParams(given map[string]any) error {
	b := paramBinder{values: map[string]any{}, used: map[string]bool{}}
	maps.Copy(b.values, p.params)
	maps.Copy(b.values, given)
	err := cmp.Or(p.eachText(b.bind), b.bindCount("limit", p.limitText, &p.limit), b.bindCount("offset", p.offsetText, &p.offset))
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(b.values)) {
		if !b.used[name] {
			return errorf("params."+name, "no expression uses @%s", name)
		}
	}
	return nil
}

type paramBinder struct {
	values map[string]any
	used   map[string]bool
	bytes  int // of the literals so far
}

func (b *paramBinder) bind(text *string, _ clause) error {
	var out strings.Builder
	done := 0
	scanner := syntax.New(*text, 0)
	for t := scanner.Next(); t.Kind != syntax.End; t = scanner.Next() {
		name, ok := t.UserVariable()
		if !ok {
			continue
		}
		v, ok := b.values[name]
		if !ok {
			return fmt.Errorf("parameter @%s has no value%s", name, suggestion(name, slices.Sorted(maps.Keys(b.values))))
		}
		sql, err := paramSQL(v)
		if err != nil {
			return fmt.Errorf("parameter @%s: %w", name, err)
		}
		if b.bytes += len(sql); b.bytes > MaxBytes {
			return fmt.Errorf("the values of parameters have more than %d bytes", MaxBytes)
		}
		out.WriteString((*text)[done:t.From] + " " + sql + " ")
		done, b.used[name] = t.To(), true
	}
	*text = out.String() + (*text)[done:]
	return nil
}

// bindCount decodes a field that is a whole number, or a parameter in a string.
func (b *paramBinder) bindCount(field string, text json.RawMessage, into any) error {
	var param string
	if json.Unmarshal(text, &param) == nil && strings.HasPrefix(param, "@") {
		if err := b.bind(&param, expression); err != nil {
			return &Error{field, err}
		}
		text = []byte(param)
	}
	if text != nil && json.Unmarshal(text, into) != nil {
		return errorf(field, `want a whole number, or a parameter such as "@n" that is one`)
	}
	return nil
}

// paramSQL returns the literal of a value, or the parenthesized list of a slice.
func paramSQL(v any) (_ string, err error) {
	list := reflect.ValueOf(v)
	if _, isBytes := v.([]byte); isBytes || list.Kind() != reflect.Slice {
		return literal(v)
	}
	if list.Len() == 0 {
		return "", errors.New("want at least one value in a list")
	}
	items := make([]string, list.Len())
	for i := range items {
		if items[i], err = literal(list.Index(i).Interface()); err != nil {
			return "", err
		}
	}
	return "(" + strings.Join(items, ",") + ")", nil
}

// literal returns a scalar in SQL.
func literal(v any) (string, error) {
	switch v := v.(type) {
	case nil:
		return "NULL", nil
	case []byte:
		return fmt.Sprintf("_binary x'%x'", v), nil
	case string:
		if !utf8.ValidString(v) {
			return "", errors.New("the string is not UTF-8")
		}
		return strings.ReplaceAll(schema.QuoteText(v), "*/", `*\/`), nil // it must not end an executable comment
	case bool, json.Number, float32, float64, int, int8, int16, int32, int64, uint, uint8, uint16, uint32, uint64:
		text, err := json.Marshal(v)
		return string(text), err
	}
	return "", errors.New("want a string, a number, a boolean, null, or a list of these")
}
