package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// coverage says how much of the requested databases and tables a partial backup contains.
type coverage int

const (
	coversNothing  coverage = iota
	coversSome              // lacks one of the names
	coversNames             // has all names, but only selected tables of a database
	coversPossibly          // has all names; the manifest of an earlier release does not say whether databases are complete
	coversAll
)

// sourceOfTables returns the newest source that contains all of o.Names. It warns of newer backups that contain a part of them.
func (c *Contents) sourceOfTables(ctx context.Context, o *TablesOptions) (*Source, error) {
	hasWhole := len(c.wholeCluster()) > 0
	var passed []Full // newer than the source
	var fallback *Full
	use := func(s *Source, err error) (*Source, error) {
		if err == nil && slices.ContainsFunc(c.Full, func(f Full) bool { return f.ClusterID != s.ClusterID }) {
			o.Warn(schema.Warning{Code: mysql.ErrUnknown, Message: fmt.Sprintf("%s has backups of several clusters: restored the one in %s",
				c.location, objectstore.Below(c.location, s.Dir))})
		}
		for _, f := range passed {
			if err == nil && f.TS > s.At {
				o.Warn(schema.Warning{Code: mysql.ErrUnknown, Message: fmt.Sprintf(
					"Restored the state of %s: the newer backup in %s has only a part of the requested tables",
					formatTS(s.At), objectstore.Below(c.location, f.Dir))})
			}
		}
		return s, err
	}
	for _, f := range c.partsToConsider(o.At) {
		has, err := c.coverageOf(ctx, &f, o.Names)
		switch {
		case err != nil:
			return nil, err
		case has == coversPossibly && hasWhole:
			return nil, fmt.Errorf("the newest backup of the database, in %s, is from an earlier release and may have only some "+
				"of its tables: restore from that directory, or move it away", objectstore.Below(c.location, f.Dir))
		case has >= coversPossibly:
			return use(c.sourceFrom(f, o.At))
		case has == coversNames && fallback == nil:
			fallback = &f
		}
		if has != coversNothing {
			passed = append(passed, f)
		}
	}
	if !hasWhole && fallback != nil {
		return use(c.sourceFrom(*fallback, o.At))
	}
	return use(c.Source(o.At))
}

// partsToConsider returns the partial backups that are closer to at than the backups of the whole cluster and their log, newest
// first. Zero stands for the newest state.
func (c *Contents) partsToConsider(at uint64) (parts []Full) {
	wholeEnd := uint64(0)
	if ends := c.resumePoints(); len(ends) > 0 {
		wholeEnd = slices.Max(ends)
	}
	for _, f := range slices.Backward(c.Full) {
		if f.Part && (at == 0 && f.TS > wholeEnd || f.TS == at || f.TS < at && wholeEnd == 0) {
			parts = append(parts, f)
		}
	}
	return parts
}

// coverageOf compares the contents of a partial backup with names, where nil means all databases.
func (c *Contents) coverageOf(ctx context.Context, f *Full, names []Renamed) (coverage, error) {
	if names == nil {
		return coversSome, nil
	}
	if f.Names != nil && !slices.ContainsFunc(names, func(n Renamed) bool { return f.mentions(n.From.DB) }) {
		return coversNothing, nil
	}
	contents, err := c.readSchema(ctx, f)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", objectstore.Below(c.location, f.Dir), err)
	}
	least, most := coversAll, coversNothing
	for _, n := range names {
		has := f.coverageOfName(contents, n.From)
		least, most = min(least, has), max(most, has)
	}
	if least == coversNothing {
		return min(most, coversSome), nil
	}
	return least, nil
}

func (m *Manifest) mentions(db string) bool {
	return slices.ContainsFunc(m.Names, func(n Name) bool { return strings.EqualFold(n.Database, db) })
}

func (m *Manifest) coverageOfName(contents *catalog.Backup, name schema.TableName) coverage {
	if _, err := contents.RealDatabase(name.DB); err != nil {
		return coversNothing
	}
	switch _, err := contents.Table(name.DB, name.Name); {
	case name.Name != "" && err != nil:
		return coversNothing
	case name.Name != "":
		return coversAll
	case m.Names == nil:
		return coversPossibly
	case slices.ContainsFunc(m.Names, func(n Name) bool { return n.Table == "" && strings.EqualFold(n.Database, name.DB) }):
		return coversAll
	}
	return coversNames
}

// readSchema reads the schema of a partial backup.
func (c *Contents) readSchema(ctx context.Context, f *Full) (*catalog.Backup, error) {
	meta, err := f.readMeta(ctx, c.location)
	if err != nil {
		return nil, err
	}
	return catalog.ReadBackup(ctx, meta)
}
