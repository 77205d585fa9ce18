// Package sqlquote quotes names for use in SQL text.
package sqlquote

import "strings"

// Identifier returns name in backticks, which are valid in every SQL mode.
func Identifier(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }
