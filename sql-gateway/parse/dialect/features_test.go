package dialect

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/feature"
)

// At cluster version 0.5, the parser rejects what release 0.5.0 rejects, and accepts the similar syntax that it knows.
func TestSyntaxOfClusterVersion(t *testing.T) {
	for text, known := range map[string]bool{
		"(select a from t) for update":                                  false,
		"(select a from t) limit 1 lock in share mode":                  false,
		"(select a from t for update)":                                  true,
		"create user u default role r":                                  false,
		"alter user u default role r":                                   true,
		"lock tables t as x read":                                       false,
		"select 1 + match (a) against ('x') from t":                     false,
		"select match (a) against ('x') + 1 from t":                     true,
		"select * from t straight_join (select 1) d (a)":                false,
		"select * from ((select 1) union (select 2)) d (a)":             false,
		"select a, (select 1) in (a) from t, (select 1) d (b)":          false,
		"select * from t full outer join (select 1) d (a) on t.a = d.a": true,
	} {
		_, err := (&Parser{Features: feature.NewGate(6, nil)}).Parse(text)
		require.NoError(t, err, text)
		_, err = (&Parser{Features: feature.NewGate(5, nil)}).Parse(text)
		require.Equal(t, known, err == nil, text)
	}
}
