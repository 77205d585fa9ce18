package raftstore

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// Sorted data is replicated as tables of the data engine, which a replica adds to its own without sorting and merging them: what Ingest is
// given, and the better part of large writes. The tables travel in the raft log, so whoever has the entry has the data: a replica that was
// away, a crash, or a new leader are no special cases.
//
//	tables made -> one entry -> committed -> files written and ingested, while the region's next entries wait -> answer
//
// Ingested tables are durable at once, the applied index is not. After a crash the log is applied again from an earlier entry,
// on data that may have the tables already. That ends with the same data, as the tables are ingested again at their place in the
// log; until then the region serves nothing.

// ingester builds SSTables from large writes, and flushes the data engine periodically while SSTables are being ingested. It is
// safe for concurrent use.
type ingester struct {
	cfg     *Config
	log     *slog.Logger
	data    *engine.Engine
	ingests func() bool // see Deps.Ingests

	ingested atomic.Int64 // bytes of ingest entries applied since flushIngested last flushed
}

// Tables are what Store.Ingest replicates.
type Tables struct {
	tables []engine.Table
	bytes  int64 // of the pairs
	// first and last are the least and the greatest key.
	first, last []byte
}

// Recycle gives the memory of the tables back. They must not be used any more.
func (t *Tables) Recycle() {
	engine.Recycle(t.tables)
	t.tables = nil
}

// Bytes is the size of the tables.
func (t *Tables) Bytes() (n int) {
	for _, table := range t.tables {
		n += len(table)
	}
	return n
}

// NewTableWriter returns a writer of what Ingest takes.
func (ig *ingester) NewTableWriter() *TableWriter {
	return &TableWriter{tables: ig.data.NewTableWriter()}
}

// TableWriter makes Tables of pairs. Keys of a family come in strictly ascending order. One goroutine; call Finish or Abort.
type TableWriter struct {
	tables      *engine.TableWriter
	first, last []byte
}

// Put adds a pair, of any family but storage.CFLock. The slices may be reused.
func (w *TableWriter) Put(cf storage.CF, key, value []byte) error {
	if w.first == nil || bytes.Compare(key, w.first) < 0 {
		w.first = append(w.first[:0], key...)
	}
	if bytes.Compare(key, w.last) > 0 {
		w.last = append(w.last[:0], key...)
	}
	return w.tables.Put(cf, key, value)
}

// Finish returns the tables.
func (w *TableWriter) Finish() (*Tables, error) {
	tables, err := w.tables.Finish()
	return &Tables{tables: tables, bytes: w.tables.Bytes(), first: w.first, last: w.last}, err
}

// Abort gives up. It does nothing after Finish.
func (w *TableWriter) Abort() { w.tables.Abort() }

// Ingest replicates tables as one atomic change and returns once it is applied here. It is for keys that nobody else reads or
// writes meanwhile. All peers of the region must know the command: since the wire version that package node names. Errors are
// those of Write.
func (wr *writer) Ingest(ctx context.Context, at storage.Region, t *Tables, o storage.WriteOptions) error {
	p, region, err := wr.router.leaderFor(at)
	if err != nil {
		return err
	}
	if err := checkFlashback(region, false, 0); err != nil {
		return err
	}
	for _, key := range [][]byte{t.first, t.last} {
		if !contains(region, key) {
			return errKeyNotInRegion(key, region)
		}
	}
	version := region.RegionEpoch.Version
	payload := encodeIngest(t, nil, version)
	if len(payload) > wr.cfg.EntryBytesMax {
		return errEntryTooLarge(at.ID, len(payload))
	}
	if err := wr.health.checkSpace(p, nil, o.DiskFullOpt); err != nil {
		return err
	}
	charged, err := wr.admission.enter(len(payload), nil, o.Priority)
	if err != nil {
		return err
	}
	return wr.router.propose(ctx, p, &proposal{
		payload: payload, kind: kindIngest, version: version, wanted: at.Term, charged: wr.admission, size: charged,
	})
}

// tablesOf takes puts out of a large write, such as a bulk load has, that go to the bottom of the database as they are: those of new
// versions behind all that the data has up to them, as rows with ascending keys are. As a table they pass by memtables and compactions, and
// followers do not make the table again. It returns nil if there are too few, and the changes that are left.
//
// Readers may meet the table before the rest of the write. Transactions that write so keep reads at their timestamp off until all
// is applied (txn.Concurrency), and others see none of it.
func (ig *ingester) tablesOf(mods []storage.Modify, size int) (*Tables, []storage.Modify) {
	if size < ig.cfg.TableBytesMin || !ig.ingests() {
		return nil, mods
	}
	behind, ok := ig.behindData(mods)
	if !ok {
		return nil, mods
	}
	taken, bytes := make([]bool, len(mods)), 0
	for i := range mods {
		m := &mods[i]
		if from := behind[m.CF]; from != nil && string(m.Key) > *from {
			taken[i] = true
			bytes += len(m.Key) + len(m.Value)
		}
	}
	if bytes < ig.cfg.TableBytesMin {
		return nil, mods
	}
	w := ig.NewTableWriter()
	var rest []storage.Modify
	for i := range mods {
		if !taken[i] {
			rest = append(rest, mods[i])
		} else if err := w.Put(mods[i].CF, mods[i].Key, mods[i].Value); err != nil {
			w.Abort()
			ig.log.Warn("cannot make a table of a write", "err", err)
			return nil, mods
		}
	}
	t, err := w.Finish()
	if err != nil {
		ig.log.Warn("cannot make a table of a write", "err", err)
		return nil, mods
	}
	return t, rest
}

// behindData finds the last key that the data has between the keys of a write, "" for none, in each family with versions that the
// write puts keys to. It is not ok if the write does not ascend, or removes something there.
func (ig *ingester) behindData(mods []storage.Modify) (last map[storage.CF]*string, ok bool) {
	spans := map[storage.CF]*[2][]byte{storage.CFWrite: {}, storage.CFDefault: {}}
	for i := range mods {
		m := &mods[i]
		span := spans[m.CF]
		if span == nil && m.Op != storage.OpDeleteRange {
			continue
		}
		if span == nil || m.Op != storage.OpPut || span[1] != nil && bytes.Compare(span[1], m.Key) >= 0 {
			return nil, false
		}
		if span[0] == nil {
			span[0] = m.Key
		}
		span[1] = m.Key
	}
	last = map[storage.CF]*string{}
	for cf, span := range spans {
		if span[0] == nil {
			continue
		}
		key, err := ig.data.Last(cf, span[0], span[1])
		if err != nil {
			return nil, false // who reads it will learn of the error
		}
		found := string(key)
		last[cf] = &found
	}
	return last, true
}

// encodeIngest returns the payload of tables, with the changes beside them.
func encodeIngest(t *Tables, rest []storage.Modify, version uint64) []byte {
	size := headerBytes + (2+len(t.tables))*binary.MaxVarintLen64 + t.Bytes() + writeBytes(rest)
	b := appendHeader(make([]byte, 0, size), header{kind: kindIngest, version: version})
	b = binary.AppendUvarint(b, uint64(t.bytes))
	b = binary.AppendUvarint(b, uint64(len(t.tables)))
	for _, table := range t.tables {
		b = appendBytes(b, table)
	}
	return appendModifies(b, rest)
}

// ingestBody is the decoded body of an ingestion. It shares the entry's memory.
type ingestBody struct {
	size    uint64 // of the pairs in the tables
	tables  []engine.Table
	changes []byte // as the body of a write
}

func decodeIngest(body []byte) (in ingestBody, err error) {
	if in.size, body, err = takeUvarint(body); err != nil {
		return in, err
	}
	n, body, err := takeUvarint(body)
	for ; n > 0 && err == nil; n-- {
		var table []byte
		if table, body, err = takeBytes(body); err == nil {
			in.tables = append(in.tables, table)
		}
	}
	in.changes = body
	return in, err
}

// eachPut calls fn for the pairs in tables.
func (ig *ingester) eachPut(tables []engine.Table, fn func(storage.Modify) error) error {
	for _, t := range tables {
		err := ig.data.EachPair(t, func(cf storage.CF, key, value []byte) error {
			return fn(storage.Modify{Op: storage.OpPut, CF: cf, Key: key, Value: value})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// errNotIngested says that the tables of an entry are not in the data yet.
var errNotIngested = errors.New("tables are to be ingested")

// applyIngest finishes an entry whose tables are in the data: it makes the changes beside them.
func (l *applyLoop) applyIngest(a *applier, index uint64, body []byte) error {
	if a.ingested != index {
		return errNotIngested
	}
	in, err := decodeIngest(body)
	if err != nil {
		return err
	}
	a.bytes += in.size
	return l.applyWrite(a, in.changes)
}

// startIngest has the tables of a task's first entry ingested in the background, as that writes and syncs files. The rest of the
// task waits, and all that follows for the region.
func (l *applyLoop) startIngest(a *applier, rest applyTask) error {
	e := &rest.entries[0]
	in, err := decodeIngest(e.Data[headerBytes:])
	if err != nil {
		return fmt.Errorf("region %d, entry %d: %w", a.p.regionID, e.Index, err)
	}
	if err := l.commit(); err != nil { // what comes before the tables in the log
		return err
	}
	a.paused = true
	a.backlog = append(a.backlog, rest)
	p, index, size := a.p, e.Index, len(e.Data)
	l.store.sup.goRun(func() { // not a job for the workers: the region waits for it
		if err := l.store.data.IngestTables(in.tables); err != nil {
			l.store.sup.fail(fmt.Errorf("region %d, entry %d: %w", p.regionID, index, err))
			return
		}
		p.apply.box.put(applyTask{p: p, ingested: index})
		l.store.ingester.flushIngested(size)
	})
	return nil
}

// ingestedFlushBytes are ingested before the data is flushed. That takes a moment, as tables pass the memtable by, and lets the entries go
// before they get to the log's own tables.
const ingestedFlushBytes = 32 << 20

// flushIngested has the data flushed now and then: without other writes the applied indexes would stay in memory, and the log with them.
func (ig *ingester) flushIngested(bytes int) {
	if ig.ingested.Add(int64(bytes)) < ingestedFlushBytes {
		return
	}
	ig.ingested.Store(0)
	if err := ig.data.AsyncFlush(); err != nil {
		ig.log.Warn("cannot flush to truncate the raft log", "err", err)
	}
}

// resumeIngest goes on with the entry whose tables are in the data, and with what has waited.
func (l *applyLoop) resumeIngest(a *applier, index uint64) error {
	a.ingested = index
	return l.unpause(a)
}
