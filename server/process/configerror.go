package process

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/scree-db/scree/internal/spelling"
)

// explainTOML adds the offending line to a TOML parse error, and suggests quotes if the value looks like an unquoted string.
func explainTOML(err error, text string) error {
	var syntax toml.ParseError
	if !errors.As(err, &syntax) {
		return err
	}
	lines := strings.Split(text, "\n")
	if syntax.Position.Line < 1 || syntax.Position.Line > len(lines) {
		return err
	}
	line := strings.TrimSpace(lines[syntax.Position.Line-1])
	key, value, _ := strings.Cut(line, "=")
	if value = strings.TrimSpace(value); value != "" && !strings.ContainsAny(value, `"'[]{}#`) {
		return fmt.Errorf("line %d: %s: a string needs quotes: %s = %s",
			syntax.Position.Line, line, strings.TrimSpace(key), strconv.Quote(value))
	}
	return fmt.Errorf("line %d: %s: %w", syntax.Position.Line, line, err)
}

// explainKey formats an unknown key, with a spelling suggestion if a similar key exists.
func explainKey(k toml.Key) string {
	return k.String() + spelling.DidYouMean(k.String(), configKeys(reflect.TypeFor[Config](), ""))
}

// configKeys returns the dotted TOML keys of a configuration struct, each prefixed with table.
func configKeys(t reflect.Type, table string) (keys []string) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("toml"), ",")
		if name == "" || name == "-" {
			continue
		}
		keys = append(keys, table+name)
		if f.Type.Kind() == reflect.Struct {
			keys = append(keys, configKeys(f.Type, table+name+".")...)
		}
	}
	return keys
}
