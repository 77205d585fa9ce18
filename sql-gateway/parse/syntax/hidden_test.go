package syntax

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzHiddenTextRoundTrips(f *testing.F) {
	for _, own := range []string{"b", "'*/' /* it's; -- */ ~41 ~", "x /*/ y */ */*", "b -- c\n+ 1", "~"} {
		f.Add(own)
	}
	f.Fuzz(func(t *testing.T, own string) {
		own = "z " + own
		for _, text := range []string{"CREATE a " + Hide(own, 0), StandIn("CREATE a (1, 2)", "CREATE a "+own, 0)} {
			require.Equal(t, "CREATE a "+own, Reveal(text, 0))
			require.Equal(t, 1, strings.Count(text, "/*"), text)
			require.Equal(t, len(text)-len("*/"), strings.Index(text, "*/"), text)
		}
	})
}

func TestReveal(t *testing.T) {
	const dumped = "/*!50001 CREATE v AS a b /*M!999999 scree-2 c */ */"
	require.Equal(t, "/*!50001 CREATE v AS c */", Reveal(dumped, 0))
	require.Equal(t, "CREATE a b c", Reveal("CREATE a "+StandIn("/*!80013 x (y) */", "b", 0)+" c", 0))
	for _, same := range []string{
		"SELECT 1 /*M!999999 scree-1 2 */", "CREATE '/*M!999999 scree a */'", "CREATE a /*M!999999 scree-2 b */",
		"CREATE a /*M!999999 screech */", "CREATE a /*M!999999 scree b", CloseTiDBComments(dumped, 0),
	} {
		require.Equal(t, same, Reveal(same, 0))
	}
}
