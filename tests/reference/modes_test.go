package reference

import (
	"strings"
	"testing"

	"github.com/scree-db/scree/sql-gateway/meta/compat"
)

// TestReferenceModes lists the differences between the compatibility modes.
func TestReferenceModes(t *testing.T) {
	var b strings.Builder
	for _, group := range compat.Table {
		b.WriteString("\n## " + group.Title + "\n\n" + Header("", "`none` (the default)", "`mysql`"))
		for _, d := range group.Rows {
			b.WriteString(Row(d.Subject, d.None, d.MySQL))
		}
	}
	Check(t, "mysql-mode.md", "differences", b.String())
}
