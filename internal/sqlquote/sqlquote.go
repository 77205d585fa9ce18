// Package sqlquote quotes names and strings for use in SQL text.
package sqlquote

import "strings"

// Identifier returns name in backticks, which are valid in every SQL mode.
func Identifier(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

var textEscaper = strings.NewReplacer(`\`, `\\`, "'", "''", "\n", `\n`, "\x00", `\0`)

// Text returns a string literal for a session without NO_BACKSLASH_ESCAPES.
func Text(text string) string { return "'" + textEscaper.Replace(text) + "'" }
