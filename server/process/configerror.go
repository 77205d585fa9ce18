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

// explainTOML names the line of a configuration that cannot be read, and the quotes that a text lacks.
func explainTOML(err error, text string) error {
	var wrong toml.ParseError
	if !errors.As(err, &wrong) {
		return err
	}
	lines := strings.Split(text, "\n")
	if wrong.Position.Line < 1 || wrong.Position.Line > len(lines) {
		return err
	}
	line := strings.TrimSpace(lines[wrong.Position.Line-1])
	key, value, _ := strings.Cut(line, "=")
	if value = strings.TrimSpace(value); value != "" && !strings.ContainsAny(value, `"'[]{}#`) {
		return fmt.Errorf("line %d: %s: a text needs quotes: %s = %s", wrong.Position.Line, line, strings.TrimSpace(key), strconv.Quote(value))
	}
	return fmt.Errorf("line %d: %s: %w", wrong.Position.Line, line, err)
}

// explainKey finds the key that was meant by one that the configuration does not have.
func explainKey(k toml.Key) string {
	return k.String() + spelling.DidYouMean(k.String(), configKeys(reflect.TypeFor[Config](), ""))
}

// configKeys are the keys of a part of the configuration, with the names of the tables that they are in.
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
