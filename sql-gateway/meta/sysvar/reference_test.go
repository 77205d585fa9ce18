package sysvar

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/scree-db/scree/tests/reference"
)

var scopeNames = map[Scope]string{Both: "global, session", Global: "global", Session: "session", ReadOnly: "read-only"}

// allowedValues describes the type and range of a variable.
func allowedValues(d *Definition) string {
	switch {
	case d.kind == kindBool:
		return "`ON`, `OFF`"
	case d.kind == kindOneOf:
		return reference.List(slices.DeleteFunc(slices.Clone(d.oneOf), func(value string) bool { return value == "" }))
	case d.kind == kindDuration:
		return fmt.Sprintf("%v to %v", time.Duration(d.min), time.Duration(d.max))
	case d.kind == kindText:
		return "text"
	case d.max == maxInt63:
		return fmt.Sprintf("%d or more", d.min)
	case d.kind == kindDecimal:
		return fmt.Sprintf("%d to %d, with a fraction", d.min, d.max)
	}
	return fmt.Sprintf("%d to %d", d.min, d.max)
}

func TestReferenceVariables(t *testing.T) {
	settable := reference.Header("variable", "scope", "default", "values")
	limited := make(map[string][]string) // names with their values, by reason
	var readOnly, tuning []string
	for _, name := range slices.Sorted(maps.Keys(definitions)) {
		switch d := definitions[name]; {
		case d.Scope == ReadOnly:
			readOnly = append(readOnly, name)
		case d.Class == Tuning:
			tuning = append(tuning, name)
		case d.Class == Limited:
			limited[d.reason] = append(limited[d.reason], reference.Code(name+" = "+d.supported()))
		default:
			values := allowedValues(d)
			if d.alias != "" {
				values += "; same as " + reference.Code(d.alias)
			}
			def := reference.Code(d.Default)
			if d.Default == defaultSwitches {
				def = "MySQL's"
			}
			settable += reference.Row(reference.Code(name), scopeNames[d.Scope], def, values)
		}
	}
	reference.Check(t, "system-variables.md", "settable variables", settable)
	reference.Check(t, "system-variables.md", "read-only variables", reference.List(readOnly))
	reference.Check(t, "system-variables.md", "tuning variables", reference.List(tuning))
	var rows []string
	for reason, values := range limited {
		rows = append(rows, reference.Row(strings.Join(values, ", "), reason))
	}
	slices.Sort(rows)
	table := reference.Header("supported values", "reason") + strings.Join(rows, "")
	reference.Check(t, "system-variables.md", "limited variables", table)
}
