package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	binlog "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/tablediff"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// driftCheck finds the tables to which replicated DDL has given another definition here than at the source.
//
// The source shows only its current definitions, which may be ahead of the channel. So a table that differs is at first only a
// suspect, with the end of the source's log as it was after the definition was read. The source logs DDL before it releases the
// table's metadata lock. If the channel reaches that position without further DDL for the table, both definitions are therefore the
// result of the same statements. The source need never be idle.
//
// The channel's goroutine owns a driftCheck.
type driftCheck struct {
	r      *runner
	stream Stream
	epoch  uint64
	// start is the sequence number at which the stream began. The log coordinates of that position may be another server's.
	start    uint64
	record   driftRecord
	suspects map[schema.TableName]suspect
	names    tablediff.Names
	// retryAt is when the source is asked again after a failure.
	retryAt time.Time
}

// suspect is the definition of a table at the source, or nil if it has none, as of a position before end.
type suspect struct {
	table *tablediff.Table
	end   Position
}

// driftRetry is the delay after the source has failed to answer.
const driftRetry = 10 * time.Second

// definedTables returns the tables whose definitions a statement may change. s is its scope.
func definedTables(parts []syntax.Part, s scope) []object {
	if s.kind != schemaScope || len(parts) == 0 || parts[0].Word == "truncate" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.objects), func(o object) bool { return o.table == "" })
}

// startChecks loads the records of the drift check and the verifier. If either has stopped the channel, a skip applies to its
// differences and not to a transaction.
func (r *runner) startChecks(ctx context.Context, a *applier, stream Stream, p progress) error {
	d := &driftCheck{r: r, stream: stream, epoch: p.Epoch, start: p.Low.Seq, suspects: make(map[schema.TableName]suspect)}
	v := &verifier{r: r, a: a, retries: make(map[schema.TableName]*retry)}
	var ch *Channel
	err := r.edit(ctx)(func(e *Edit) (err error) {
		d.record = driftRecord{}
		if _, err := getJSON(ctx, e.txn, driftKey(r.ch.Name), &d.record); err != nil {
			return err
		}
		if v.record, err = readVerifyRecord(ctx, e.txn, r.ch.Name); err != nil {
			return err
		}
		if ch, err = e.Get(r.ch.Name); err != nil || len(d.record.Stopped) == 0 && v.record.Stopped == nil {
			return err
		}
		var warnings []string
		if ch.Skip > 0 {
			ch.Skip--
			d.record.accept()
			warnings = v.record.accept()
		}
		d.record.Stopped, v.record.Stopped = nil, nil
		return errors.Join(e.Put(ch), d.write(e, driftKey(ch.Name), d.record, nil), d.write(e, verifyKey(ch.Name), v.record, warnings))
	})
	if err == nil {
		r.ch.Skip, r.drift, r.verifier = ch.Skip, d, v
	}
	return err
}

// write stores a record and warnings, unless the channel has been stopped or taken over.
func (d *driftCheck) write(e *Edit, key []byte, record any, warnings []string) error {
	p, err := readProgress(e.ctx, e.txn, d.r.ch.Name)
	if err != nil {
		return err
	}
	if p.Epoch != d.epoch {
		return ErrTakenOver
	}
	return errors.Join(kvutil.SetJSON(e.txn, key, record), addWarnings(e.ctx, e.txn, d.r.ch.Name, "", d.r.m.o.Now(), warnings))
}

// hasReached reports whether the low-water mark is at or beyond a position that the source has reported.
func (d *driftCheck) hasReached(low, at Position) bool {
	order := low.compare(at)
	return order == 0 || order > 0 && low.Seq > d.start
}

// store commits the record together with warnings.
func (d *driftCheck) store(ctx context.Context, warnings []string) error {
	for _, message := range warnings {
		d.r.m.o.Logger.Warn("a replicated table may differ from the source's", "channel", d.r.ch.Name, "warning", message)
	}
	return d.r.edit(ctx)(func(e *Edit) error { return d.write(e, driftKey(d.r.ch.Name), d.record, warnings) })
}

// note records the tables of a statement, and those that refer to them, as unchecked.
func (d *driftCheck) note(ctx context.Context, st *Statement) error {
	if st.Source.Scree { // it logs the resulting definitions, not the statements of its clients
		return nil
	}
	f, before := &d.r.ch.Filter, len(d.record.Unchecked)
	add := func(o object) {
		name := schema.TableName{DB: o.db, Name: o.table}
		delete(d.suspects, name)
		if f.includes(o) && !slices.Contains(d.record.Unchecked, name) {
			d.record.Unchecked = append(d.record.Unchecked, name)
		}
	}
	for _, o := range st.tables {
		for name := range d.suspects { // the source may accept several spellings
			if strings.EqualFold(name.DB, o.db) && strings.EqualFold(name.Name, o.table) {
				delete(d.suspects, name)
			}
		}
		add(o)
		if t := d.r.m.o.Table(f.Database(o.db), o.table); t != nil {
			for _, r := range t.ReferencedBy {
				add(object{sourceDatabase(f, r.Child.DB, o.db), r.Child.Name})
			}
		}
	}
	if len(d.record.Unchecked) == before && len(st.renames) == 0 {
		return nil
	}
	return d.store(ctx, nil)
}

// sourceDatabase returns the source's name of a local database. It prefers likely if several have that local name.
func sourceDatabase(f *Filter, local, likely string) string {
	if strings.EqualFold(f.Database(likely), local) {
		return likely
	}
	for _, pair := range f.RewriteDB {
		if strings.EqualFold(pair[1], local) {
			return pair[0]
		}
	}
	return local
}

// run compares the unchecked tables. low is the low-water mark. It returns an error that stops the channel if one differs.
func (d *driftCheck) run(ctx context.Context, a *applier, low Position) error {
	before := len(d.record.Unchecked)
	d.record.Unchecked = slices.DeleteFunc(d.record.Unchecked, func(name schema.TableName) bool {
		return d.local(name) == nil && !d.isRenamed(name)
	})
	warnings := d.findSuspects(ctx)
	var stopped []string
	d.record.Unchecked = slices.DeleteFunc(d.record.Unchecked, func(name schema.TableName) bool {
		s, found := d.suspects[name]
		if !found || !d.hasReached(low, s.end) {
			return false
		}
		delete(d.suspects, name)
		differences, notes := d.compare(name, s.table)
		known := len(stopped)
		for _, text := range differences {
			if slices.Contains(d.record.Accepted, text) {
				notes = append(notes, text)
			} else {
				stopped = append(stopped, text)
			}
		}
		for _, text := range notes {
			warnings = append(warnings, "Schema drift in "+text)
		}
		return len(stopped) == known
	})
	if !slices.ContainsFunc(d.record.Unchecked, d.isRenamed) {
		d.record.Renamed = nil
	}
	if len(d.record.Unchecked) == before && len(warnings)+len(stopped) == 0 {
		return nil
	}
	if len(stopped) == 0 {
		return d.store(ctx, warnings)
	}
	// The position is not saved: a client must not see it reached before it sees the error.
	if err := a.drain(ctx); err != nil {
		return err
	}
	d.record.Stopped = stopped
	return cmp.Or(d.store(ctx, warnings), error(&sqlerr.Error{Code: mysql.ErrBinlogRowWrongTableDef, Message: fmt.Sprintf(
		"Schema drift in %s. Rows may differ already: copy the table again; or correct it here, or accept the difference with "+
			"SET GLOBAL sql_replica_skip_counter = 1, and then START REPLICA and compare with scree import --verify",
		abridge(stopped, "; "))}))
}

// local returns the table that replicates one of the source, or nil.
func (d *driftCheck) local(name schema.TableName) *schema.Table {
	if !d.r.ch.Filter.includes(object{name.DB, name.Name}) { // the filter may have changed
		return nil
	}
	return d.r.m.o.Table(d.r.ch.Filter.Database(name.DB), name.Name)
}

// compare compares a table with its definition at the source, which is nil if there is none. The results begin with its name.
func (d *driftCheck) compare(name schema.TableName, source *tablediff.Table) (differences, notes []string) {
	t := d.local(name)
	exists := t != nil && (!d.names.CaseSensitive || t.Name == name.Name)
	if text := d.renameDifference(name, source != nil, exists); text != "" {
		return []string{text}, nil
	}
	if !exists { // dropped or renamed
		return nil, nil
	}
	resolved := *t
	resolved.ForeignKeys = nil
	for _, f := range t.ForeignKeys {
		key := *f
		if parent := d.r.m.o.Table(f.RefDB, f.RefTable); parent != nil {
			key.RefTable = parent.Name
		}
		resolved.ForeignKeys = append(resolved.ForeignKeys, &key)
	}
	switch here, err := tablediff.Describe(&resolved); {
	case err != nil:
		notes = []string{"its definition cannot be compared: " + err.Error()}
	case source == nil:
		notes = []string{"the source has no such table"}
	default:
		differences, notes = tablediff.Drift(*source, here, d.names)
	}
	for _, list := range [][]string{differences, notes} {
		for i, text := range list {
			list[i] = "table " + t.DB + "." + t.Name + ": " + text
		}
	}
	return differences, notes
}

// findSuspects reads the source's definitions of the unchecked tables that are not suspects yet. Those that are equal are checked,
// and the others become suspects. It returns a warning for each table that it cannot read.
func (d *driftCheck) findSuspects(ctx context.Context) (warnings []string) {
	wanted := slices.DeleteFunc(slices.Clone(d.record.Unchecked), func(name schema.TableName) bool {
		_, found := d.suspects[name]
		return found
	})
	if len(wanted) == 0 || d.r.m.o.Now().Before(d.retryAt) {
		return nil
	}
	source, err := d.stream.Catalog(ctx)
	if err != nil {
		d.retryLater(err)
		return nil
	}
	defer source.Close()
	d.names = tablediff.Names{Database: d.r.ch.Filter.Database, CaseSensitive: source.CaseSensitive()}
	done := make(map[schema.TableName]bool)
	for _, name := range wanted {
		if ctx.Err() != nil {
			break
		}
		equal, err := d.examine(source, name)
		switch code := sourceCode(err); {
		case err == nil:
			done[name] = equal
		case code == 0, code == binlog.ER_LOCK_WAIT_TIMEOUT:
			d.retryLater(err)
		default:
			done[name] = true
			warnings = append(warnings, fmt.Sprintf("The definition of table %s.%s was not compared with the source's (error %d); "+
				"the user %s needs SELECT on the table and REPLICATION CLIENT", name.DB, name.Name, code, d.r.ch.User))
		}
		if !done[name] && err != nil {
			break
		}
	}
	d.record.Unchecked = slices.DeleteFunc(d.record.Unchecked, func(name schema.TableName) bool { return done[name] })
	return warnings
}

// examine reports whether a table equals the source's current one, and otherwise makes it a suspect.
func (d *driftCheck) examine(source SourceCatalog, name schema.TableName) (equal bool, err error) {
	t, err := source.Table(name.DB, name.Name)
	if err != nil {
		return false, err
	}
	if differences, notes := d.compare(name, t); len(differences)+len(notes) == 0 {
		return true, nil
	}
	end, err := source.End()
	if err == nil {
		d.suspects[name] = suspect{t, end}
	}
	return false, err
}

// retryLater logs a failure to read from the source. The tables stay unchecked, which the channel's warnings show.
func (d *driftCheck) retryLater(err error) {
	d.retryAt = d.r.m.o.Now().Add(driftRetry)
	d.r.m.o.Logger.Warn("cannot read table definitions from the replication source", "channel", d.r.ch.Name, "err", err)
}
