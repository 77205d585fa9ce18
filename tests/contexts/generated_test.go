package contexts

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/tests/lib/deployment"
	"github.com/scree-db/scree/tests/lib/sqlgen"
	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
	"github.com/scree-db/scree/tests/lib/sqlgen/randomschema"
)

// workload is the tables and statements that a generator makes of a seed.
type workload struct {
	tables   []sqlgen.Table
	settings []string
	objects  []string
	next     func(i int) sqlgen.Statement
	// mayFail is set if statements may be invalid, such as by a mix of collations.
	mayFail bool
}

// Most seeds have tables with fewer rows than the generators make, and only the shorter of the random queries. They find faults at
// a higher rate, because they run several times as fast.
const (
	fullSizeSeeds = 8 // one seed in so many
	shortQuery    = 1000
)

func shrink(seed uint64, tables []sqlgen.Table) []sqlgen.Table {
	if seed%fullSizeSeeds != 0 {
		for i, t := range tables {
			tables[i].Rows = t.Rows[:min(len(t.Rows), 12+len(t.Rows)/8)]
		}
	}
	return tables
}

func fixedSchema(seed uint64) workload {
	g := sqlgen.New(seed)
	offset := int(seed%1000) * *statements // so that short seeds continue with the next shapes
	return workload{tables: shrink(seed, g.Tables()), objects: sqlgen.OtherObjects(), next: func(i int) sqlgen.Statement {
		if i%6 == 5 {
			return g.Change()
		}
		return g.Statement(offset+i-i/6, "")
	}}
}

func randomSchema(seed uint64) workload {
	g := randomschema.New(seed, 0)
	next := func(int) sqlgen.Statement {
		for {
			if s := g.Statement(); len(s.Query) <= shortQuery || seed%fullSizeSeeds == 0 {
				return s
			}
		}
	}
	return workload{tables: shrink(seed, g.Tables()), settings: []string{randomschema.Mode}, mayFail: true, next: next}
}

func cornerValues(seed uint64) workload {
	g := corner.New(rand.New(rand.NewPCG(seed, 4)))
	return workload{tables: []sqlgen.Table{g.IndexedTable()}, settings: []string{"SET sql_mode = ''", "SET timestamp = 1600000000"},
		mayFail: true, next: func(int) sqlgen.Statement { return g.Statement() }}
}

var generators = []struct {
	name     string
	workload func(seed uint64) workload
}{{"fixed_schema", fixedSchema}, {"random_schema", randomSchema}, {"corner_values", cornerValues}}

// chooseLayouts returns a layout for each aspect. Consecutive seeds take each in turn, and every round has other combinations.
func chooseLayouts(seed uint64) (chosen []layout) {
	for a := range aspects {
		of := slices.DeleteFunc(slices.Clone(layouts), func(l layout) bool { return l.aspect != a })
		round, n := (seed-1)/uint64(len(of)), (seed-1)%uint64(len(of))
		chosen = append(chosen, of[rand.New(rand.NewPCG(round, uint64(a))).Perm(len(of))[n]])
	}
	return chosen
}

// runGenerated runs each statement on the tables as they are generated. It compares the result with that under the seed's layouts,
// and there in contexts.
func (c *comparison) runGenerated(t *testing.T, s *deployment.Cluster, seed uint64, w workload) {
	r := rand.New(rand.NewPCG(seed, 3))
	chosen := chooseLayouts(seed)
	var names []string
	for _, l := range chosen {
		names = append(names, l.name)
	}
	physical := physicalTables{}
	for _, table := range w.tables {
		physical[table.Name] = newPhysicalTable(table, r, chosen)
	}
	plain, arranged := w.open(t, s, seed, "plain"), w.open(t, s, seed+1, "arranged")
	defer saveHistory(t, plain, arranged)
	plain.mustExec(append(sqlgen.Load(w.tables), sqlgen.Analyze(w.tables))...)
	for _, table := range w.tables {
		physical[table.Name].load(arranged)
	}

	for i := range *statements {
		statement := w.next(i)
		if !physical.supports(statement) {
			continue
		}
		of := &subject{Statement: statement, generated: true, perturb: func(r *rand.Rand) perturbation { return w.perturb(r, statement) }}
		if of.want = newTrial(plain, of, 0).run(); of.want.err != nil {
			require.True(t, w.mayFail && s.Alive(), "%v\n%s", of.want.err, statement)
			continue
		}
		of.warned = plain.warned()
		of.Change, of.Query = physical.rewrite(r, of.Change), physical.rewrite(r, of.Query)
		if c.compareLayouts(arranged, of, names) {
			c.compareContexts(arranged, of, r)
		}
	}
	for _, table := range w.tables {
		check := arranged.query("CHECK TABLE " + table.Name)
		require.NoError(t, check.err)
		require.Equal(t, "OK", check.rows[0][3].String, "CHECK TABLE %s under %q", table.Name, names)
	}
}

// open connects to a new database that has the workload's objects other than its tables.
func (w workload) open(t *testing.T, s *deployment.Cluster, server uint64, database string) *session {
	c := connect(t, s, server)
	c.mustExec("DROP DATABASE IF EXISTS "+database, "CREATE DATABASE "+database+" COLLATE "+s.Collation())
	c.mustSet("USE "+database, "SET NAMES utf8mb4 COLLATE "+s.Collation(), "SET time_zone = 'Europe/Berlin'")
	c.mustSet(w.settings...)
	c.mustExec(w.objects...)
	return c
}

// columnarRows is the size from which a table must get a columnar replica under lowered thresholds.
const columnarRows = 17

// load creates the table and a view of it.
func (t *physicalTable) load(s *session) {
	s.mustExec(t.statements()...)
	s.mustExec("CREATE VIEW view_of_" + t.Name + " AS SELECT * FROM " + t.Name)
	if strings.Contains(t.Options, "PARTITION") {
		t.splitPartitions(s)
	}
	if t.analyze {
		s.mustExec("ANALYZE TABLE " + t.Name)
	}
	if t.columnar {
		s.mustSet("SET scree_disabled_optimizations = 'size_thresholds'")
		if len(t.Rows) >= columnarRows {
			s.await(t.Name+" has a columnar replica", "SELECT COUNT(DISTINCT id + 1) FROM "+t.Name+" USE INDEX ()",
				"SELECT COUNT(*) > 0 FROM information_schema.columnar_replicas "+
					"WHERE table_schema = DATABASE() AND table_name = '"+t.Name+"' AND segment_bytes > 0")
		}
	}
}

// splitPartitions begins a region at the second partition, which SPLIT TABLE cannot do.
func (t *physicalTable) splitPartitions(s *session) {
	id, err := strconv.ParseInt(s.column("SELECT tidb_partition_id FROM information_schema.partitions " +
		"WHERE table_schema = DATABASE() AND table_name = '" + t.Name + "' AND partition_ordinal_position = 2")[0], 10, 64)
	require.NoError(s.t, err)
	s.cluster.Ctl(s.t, "split", fmt.Sprintf("hex:%x", tablekey.AppendTablePrefix(nil, id)))
}

// physicalTables has the tables of a workload by name.
type physicalTables map[string]*physicalTable

var (
	needsUniqueKey = regexp.MustCompile(`^REPLACE|^INSERT IGNORE|ON DUPLICATE KEY`)
	tableReference = regexp.MustCompile(`(DELETE FROM )?\b(t\d) [ax]\d+( (?:FORCE|USE) INDEX \([^)]*\))?`)
)

// supports reports whether the layouts leave the meaning of a statement unchanged.
func (p physicalTables) supports(s sqlgen.Statement) bool {
	return !strings.Contains(s.Query, "information_schema") && !(p["t1"].keyless && needsUniqueKey.MatchString(s.Change))
}

// rewrite adapts the index hints of a statement to the layouts.
func (p physicalTables) rewrite(r *rand.Rand, text string) string {
	return tableReference.ReplaceAllStringFunc(text, func(reference string) string {
		parts := tableReference.FindStringSubmatch(reference)
		t, bare := p[parts[2]], strings.TrimSuffix(reference, parts[3])
		switch names := t.forcible; {
		case t.forced && len(names) > 0 && parts[1] == "": // a DELETE of one table has no hints
			return bare + " FORCE INDEX (" + names[r.IntN(len(names))] + ")"
		case t.unindexed:
			return bare
		}
		return reference
	})
}

// perturb deletes a row of each table of a statement, overwrites another, and adds a third.
func (w workload) perturb(r *rand.Rand, s sqlgen.Statement) (p perturbation) {
	const addedID = "700"
	for _, t := range w.tables {
		if !strings.Contains(s.Change+s.Query, t.Name+" ") {
			continue
		}
		rows := r.Perm(len(t.Rows))
		deleted, overwritten, source := t.Rows[rows[0]], t.Rows[rows[1]], t.Rows[rows[2]]
		insert := func(id string, row []string) string {
			one := t
			one.Rows = [][]string{append([]string{id}, row[1:]...)}
			return one.Insert()
		}
		overwrite := func(row []string) string {
			var set []string
			for i, c := range t.Columns[1:] {
				set = append(set, c.Name+" = "+row[i+1])
			}
			return fmt.Sprintf("UPDATE %s SET %s WHERE id = %s", t.Name, strings.Join(set, ", "), overwritten[0])
		}
		remove := fmt.Sprintf("DELETE FROM %s WHERE id IN (%s, %s)", t.Name, deleted[0], addedID)
		p.disturb = append(p.disturb, remove, overwrite(source), insert(addedID, source))
		p.restore = append(p.restore, remove, overwrite(overwritten), insert(deleted[0], deleted))
	}
	return p
}
