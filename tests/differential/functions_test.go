package differential

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/scree-db/scree/tests/lib/sqlgen"
	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
)

var expressions = flag.Int("expressions", 150, "generated expressions per seed; there are about 1,100 templates")

var cipherModes = []string{"aes-128-ecb", "aes-192-cbc", "aes-256-cfb1", "aes-128-cfb8", "aes-128-cfb128", "aes-256-ofb"}

// Every function gives the same values for a batch of corner values, whichever kernel, cache or encoding it uses.
func TestFunctions(t *testing.T) {
	f := newFixture(t)
	for _, s := range []*session{f.local, f.remote, f.oracle} {
		if s != nil {
			s.mustExec(t, "SET sql_mode = ''", "SET timestamp = 1700000000") // the table has zero dates
		}
	}
	forEachSeed(t, func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 4))
		g, templates := corner.New(r), slices.Concat(corner.Templates, corner.FurtherTemplates)
		f.begin(t, seed, []sqlgen.Table{g.IndexedTable()})
		if *withPlugins {
			f.createPlugins(t)
			templates = append(templates, pluginTemplates...)
		}
		for n, i := range r.Perm(len(templates)) {
			if n < scaled(*expressions) {
				mode := cipherModes[r.IntN(len(cipherModes))]
				f.checkExpression(t, "/*+ SET_VAR(block_encryption_mode = '"+mode+"') */ id, "+g.Expression(templates[i], r.IntN(2)), r)
			}
		}
	})
}

// checkExpression compares a select list on all rows. If some row makes it fail, it also tries a few rows at a time.
func (f *fixture) checkExpression(t *testing.T, list string, r *rand.Rand) {
	// tests/judge compares functions with MySQL, and knows where they differ.
	s := sqlgen.Statement{Shape: "function", Query: "SELECT " + list + " FROM t1", MayFail: true, NoOracle: true}
	before := f.nonEmpty
	f.check(t, s)
	for tries, all := 0, s.Query; f.nonEmpty < before+1+tries/2 && tries < 6; tries++ {
		s.Query = fmt.Sprintf("%s WHERE id %% 16 = %d", all, r.IntN(16))
		f.check(t, s)
	}
}
