package differential

import (
	"flag"
	"fmt"
	"strings"
	"testing"

	"github.com/scree-db/scree/tests/lib/sqlgen"
	"github.com/scree-db/scree/tests/lib/sqlgen/boundary"
)

var (
	schemas   = flag.Int("schemas", 20, "generated schemas per seed")
	tableRows = flag.Int("rows", 300, "rows in the largest table of a generated schema")
	verbose   = flag.Bool("print", false, "log the statements that create and change generated schemas")
)

const (
	queriesPerSchema = 30
	queriesPerChange = 6
)

// Generated schemas have wide keys and values at the limits of each representation. They change between the queries.
func TestGeneratedSchemas(t *testing.T) {
	f := newFixture(t)
	forEachSeed(t, func(t *testing.T, seed uint64) {
		for i := range uint64(scaled(*schemas)) {
			t.Run(fmt.Sprint("schema=", i), func(t *testing.T) { f.runSchema(t, seed<<16+i) })
		}
	})
}

func (f *fixture) runSchema(t *testing.T, seed uint64) {
	g := boundary.New(seed, *tableRows)
	logged := func(list ...string) []string {
		if *verbose && len(list) > 0 {
			t.Log(strings.Join(list, ";\n") + ";")
		}
		return list
	}
	logged(sqlgen.Load(g.Tables())...)
	f.begin(t, seed, g.Tables())
	f.local.mustExec(t, logged(g.Splits()...)...)
	for i := 1; i <= queriesPerSchema; i++ {
		if s := g.Statement(); strings.Contains(s.Shape, *onlyShape) {
			f.check(t, s)
		}
		if i%queriesPerChange == 0 {
			f.execEverywhere(t, logged(g.Changes()...)...)
		}
	}
}
