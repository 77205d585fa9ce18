package sysvar

import (
	"fmt"
	"maps"
	"slices"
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
	var readOnly, ignored []string
	for _, name := range slices.Sorted(maps.Keys(definitions)) {
		switch d := definitions[name]; {
		case d.noEffect:
			ignored = append(ignored, name)
		case d.Scope == ReadOnly:
			readOnly = append(readOnly, name)
		default:
			values := allowedValues(d)
			if d.alias != "" {
				values += "; same as " + reference.Code(d.alias)
			}
			settable += reference.Row(reference.Code(name), scopeNames[d.Scope], reference.Code(d.Default), values)
		}
	}
	reference.Check(t, "system-variables.md", "settable variables", settable)
	reference.Check(t, "system-variables.md", "read-only variables", reference.List(readOnly))
	reference.Check(t, "system-variables.md", "variables without effect", reference.List(ignored))
}
