package mysqlimport

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/sqlclient"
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
	from, to, err := o.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer from.close()
	defer to.close()
	databases, err := o.Source.databases(ctx, from)
	if err != nil {
		return nil, err
	}
	channels, err := channelsFrom(ctx, from, to, databases)
	if err != nil {
		return nil, err
	}
	catchUp := func(ctx context.Context) error {
		_, err := awaitLogEnd(ctx, from, to, channels, nil)
		return err
	}
	if err := catchUp(ctx); err != nil { // without blocking writes, so that little remains for later
		return nil, err
	}
	result := &Comparison{NotCompared: []string{neverCompared}}
	if result.Differences, err = o.Source.hiddenObjects(ctx, from, databases); err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	prepared, _, err := preparedXA(ctx, from)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	if prepared != "" {
		result.NotCompared = append(result.NotCompared, "the changes of the source's "+prepared)
	}
	source, err := listObjects(ctx, from, databases)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	here, err := listObjects(ctx, to, databases)
	if err != nil {
		return nil, err
	}
	dangling, _, err := danglingKeys(ctx, from, databases)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	tables, differences := compareObjects(source, here)
	differences = append(differences, dangling...)
	existing, err := queryStrings(ctx, to, "SHOW DATABASES")
	if err != nil {
		return nil, err
	}
	for _, db := range databases {
		if !containsFold(existing, db) {
			differences = append(differences, "database "+db+" is missing in the cluster")
		}
		attributes, err := compareAttributes(ctx, from, to, db)
		if err != nil {
			return nil, err
		}
		differences = append(differences, attributes...)
	}
	result.Tables, result.Differences = len(tables), append(result.Differences, differences...)
	if err := result.compareTables(ctx, from, to, tables, here); err != nil {
		return nil, err
	}

	n := max(o.Connections, 1)
	var conns []*sql.Conn // one for each reader of the source
	defer func() { closeAll(conns) }()
	for range n + 1 {
		c, err := to.open(ctx, repeatableRead)
		if err != nil {
			return nil, err
		}
		conns = append(conns, c)
	}
	snap, err := takeSnapshot(ctx, from, tables, n, func() error {
		bounded, cancel := context.WithTimeoutCause(ctx, verifyTimeout,
			fmt.Errorf("the cluster did not catch up within %s; the source accepts writes again", verifyTimeout))
		defer cancel()
		err := catchUp(bounded)
		for _, c := range conns {
			if err == nil {
				err = sqlclient.Exec(ctx, c, beginSnapshot)
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	defer snap.close()
	var mu sync.Mutex // guards result
	err = snap.readTables(ctx, func(ctx context.Context, reader int, from *sql.Conn, t *table) error {
		_, diff, err := compareRows(ctx, t, from, conns[reader])
		if diff != nil {
			mu.Lock()
			defer mu.Unlock()
			result.Differences = append(result.Differences, t.String()+" differs: "+diff.Text)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	slices.Sort(result.Differences)
	return result, nil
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

// compareTables adds the differences between the definitions of the source's tables and those of their copies.
func (c *Comparison) compareTables(ctx context.Context, from, to querier, tables []*table, cluster *inventory) error {
	copies := cluster.outlines()
	for _, t := range tables {
		copied := copies[strings.ToLower(t.String())].table
		there, err := queryRow(ctx, from, "SHOW CREATE TABLE "+t.quoted())
		if err != nil {
			return fmt.Errorf("source: %s: %w", t, err)
		}
		here, err := queryRow(ctx, to, "SHOW CREATE TABLE "+copied.quoted())
		if err != nil {
			return fmt.Errorf("%s: %w", t, err)
		}
		differences, skipped := tablediff.Compare(t.printed(there), copied.printed(here))
		c.Differences, c.NotCompared = append(c.Differences, differences...), append(c.NotCompared, skipped...)
	}
	return nil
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
func compareRows(ctx context.Context, t *table, from, to *sql.Conn) (int64, *tablediff.Difference, error) {
	described := t.printed(nil)
	var source *tablediff.Checksum
	var sourceErr error
	var wg sync.WaitGroup
	wg.Go(func() {
		if source, sourceErr = tablediff.ReadChecksum(ctx, from, described); sourceErr != nil {
			sourceErr = fmt.Errorf("source: %w", sourceErr)
		}
	})
	here, err := tablediff.ReadChecksum(ctx, to, described)
	wg.Wait()
	if err := errors.Join(sourceErr, err); err != nil {
		return 0, nil, err
	}
	return source.Rows, source.Compare(here, described.Columns), nil
}
