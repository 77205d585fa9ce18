package schema

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

func TestCommentsOfEarlierProgramsDoNotBecomeCode(t *testing.T) {
	for _, value := range []string{"1", "@@tidb_snapshot"} { // without and with a stand-in
		body := "BEGIN SET @a = " + value + " /*M!999999 scree +1 */, @b = '/*M!999999 scree +2 */'; END"
		table, trigger := &Table{Name: "t"}, &Trigger{Name: "g", Timing: "BEFORE", Event: "INSERT", Body: body}
		routine := &Routine{Name: "p", Kind: ProcedureKind, Body: body}
		for _, text := range []string{
			PortableTrigger(CreateTriggerText(table, trigger), table, trigger),
			PortableRoutine(routine, func(r *Routine) string { return CreateRoutineText(r, ForCopies) }),
		} {
			require.Contains(t, syntax.Reveal(text, 0), strings.Replace(body, "/*M!", "/* !", 1))
		}
	}
}
