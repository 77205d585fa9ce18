package mysqlimport

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/tablediff"
)

// Comparison is the result of Verify.
type Comparison struct {
	// Tables is the number of tables whose rows were compared.
	Tables int
	// Differences names each object that differs or could not be compared, with the reason.
	Differences []string
	// NotCompared names what Verify leaves out, in general and of single tables.
	NotCompared []string
}

// neverCompared is the first element of Comparison.NotCompared.
const neverCompared = "partitioning, table options and comments; names, direction and visibility of indexes and constraints; " +
	"the text of views and stored programs; whether events are enabled; accounts"

// verifyTimeout bounds how long writes at the source are blocked while the cluster catches up.
const verifyTimeout = 10 * time.Second

// Verify compares the databases of the source with those of the cluster: which objects exist, the definitions of
// tables, the attributes of views and stored programs, the order of triggers, and all rows. It blocks writes at the source until
// the cluster has caught up, and then reads snapshots of both sides.
func Verify(ctx context.Context, o Options) (*Comparison, error) {
	m := begin(ctx, o)
	defer m.disconnect()
	channels := m.followingChannels()
	m.awaitLogEnd(channels, nil) // without blocking writes, so that little remains for later
	result, tables := m.compareSchemas()
	n := max(o.Connections, 1)
	copies := make([]*session, n+1) // one for each reader of the source
	for i := range copies {
		copies[i] = m.to.open(repeatableRead)
		defer copies[i].close()
	}
	snap := takeSnapshot(m.from, tables, n, func() {
		late := fmt.Errorf("the cluster did not catch up within %s; the source accepts writes again", verifyTimeout)
		m.within(verifyTimeout, late, func() { m.awaitLogEnd(channels, nil) })
		for _, to := range copies {
			to.exec(beginSnapshot)
		}
	})
	defer snap.close()
	var mu sync.Mutex // guards result
	snap.readTables(func(reader int, from *session, t *table) {
		if _, diff := compareRows(t, from, copies[reader].in(from.operation)); diff != nil {
			mu.Lock()
			defer mu.Unlock()
			result.Differences = append(result.Differences, t.String()+" differs: "+diff.Text)
		}
	})
	if m.err != nil {
		return nil, m.err
	}
	slices.Sort(result.Differences)
	return result, nil
}

// compareSchemas compares everything but rows, and returns the source's tables whose rows can be compared.
func (m *migration) compareSchemas() (*Comparison, []*table) {
	hidden := m.hiddenObjects()
	source, cluster := listObjects(m.from, m.databases), listObjects(m.to, m.databases)
	tables, differences := compareObjects(source, cluster)
	dangling, _ := m.danglingKeys()
	c := &Comparison{len(tables), slices.Concat(hidden, differences, dangling), []string{neverCompared}}
	if prepared, _ := m.preparedXA(); prepared != "" {
		c.NotCompared = append(c.NotCompared, "the changes of the source's "+prepared)
	}
	if m.standbyChannel() != nil {
		c.NotCompared[0] = strings.TrimSuffix(neverCompared, "; accounts")
		c.Differences = append(c.Differences, m.compareAccounts()...)
	}
	existing := m.to.list("SHOW DATABASES")
	for _, db := range m.databases {
		if !containsFold(existing, db) {
			c.Differences = append(c.Differences, "database "+db+" is missing in the cluster")
		}
		c.Differences = append(c.Differences, m.compareAttributes(db)...)
	}
	copies := cluster.outlines()
	for _, t := range tables {
		copied := copies[strings.ToLower(t.String())].table
		differences, skipped := tablediff.Compare(t.printed(t.showCreate(m.from)), copied.printed(copied.showCreate(m.to)))
		c.Differences, c.NotCompared = append(c.Differences, differences...), append(c.NotCompared, skipped...)
	}
	return c, tables
}

// outline holds the properties of an object that Verify compares, apart from rows.
type outline struct {
	object
	// detail is the column list of a table, or the place of a trigger.
	detail string
	table  *table // nil for other objects
}

// outlines returns the outlines of all objects by lower-case name, because the cluster ignores letter case.
func (inv *inventory) outlines() map[string]outline {
	out := map[string]outline{}
	add := func(o object, detail string) { out[strings.ToLower(o.String())] = outline{o, detail, nil} }
	for _, t := range inv.tables {
		names := make([]string, len(t.columns))
		for i, c := range t.columns {
			names[i] = c.Name
		}
		out[strings.ToLower(t.String())] = outline{t.object, "columns " + strings.Join(names, ", "), t}
	}
	for _, p := range inv.programs {
		add(p.object, p.fires)
	}
	for _, o := range inv.unsupported {
		add(o, "")
	}
	return out
}

// compareObjects describes how two inventories differ, and returns the source's tables whose rows can be compared.
func compareObjects(source, cluster *inventory) (tables []*table, differences []string) {
	there, here := source.outlines(), cluster.outlines()
	for _, key := range slices.Sorted(maps.Keys(there)) {
		if copied, ok := here[key]; !ok {
			differences = append(differences, fmt.Sprintf("%s is missing in the cluster", there[key].object))
		} else if !strings.EqualFold(copied.detail, there[key].detail) {
			differences = append(differences,
				fmt.Sprintf("%s differs: %s at the source, %s in the cluster", there[key].object, there[key].detail, copied.detail))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(here)) {
		if _, ok := there[key]; !ok {
			differences = append(differences, fmt.Sprintf("%s is only in the cluster", here[key].object))
		}
	}
	for _, t := range source.tables {
		if key := strings.ToLower(t.String()); strings.EqualFold(here[key].detail, there[key].detail) {
			tables = append(tables, t)
		}
	}
	return tables, differences
}

// printed returns the table's definition. row is the result of SHOW CREATE TABLE, or nil if only the columns are needed.
func (t *table) printed(row map[string]string) tablediff.Table {
	out := tablediff.Table{DB: t.db, Name: t.name, Definition: row[definitionColumns["table"]]}
	for _, c := range t.columns {
		out.Columns = append(out.Columns, c.Column)
	}
	return out
}

// compareRows compares a table of the source with its copy. It returns the source's row count, and nil if the tables are equal.
func compareRows(t *table, from, to *session) (int64, *tablediff.Difference) {
	if to.err != nil {
		return 0, nil
	}
	described := t.printed(nil)
	read := func(s *session) (sum *tablediff.Checksum) {
		s.do(func() (err error) {
			sum, err = tablediff.ReadChecksum(s.ctx, s.conn, described)
			return err
		})
		return sum
	}
	from = from.in(&operation{ctx: from.ctx}) // for its own goroutine
	var source *tablediff.Checksum
	var wg sync.WaitGroup
	wg.Go(func() { source = read(from) })
	here := read(to)
	wg.Wait()
	if to.err = errors.Join(from.err, to.err); to.err != nil {
		return 0, nil
	}
	return source.Rows, source.Compare(here, described.Columns)
}
