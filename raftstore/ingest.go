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

// SSTable ingestion. Sorted data is replicated as SSTables, which each replica adds to its data engine without going through the
// memtable. This applies to Ingest and to large writes (see extractTables). The SSTables are stored in the raft entry itself,
// so lagging replicas, crashes and leader changes need no special handling.
//
//	build SSTables -> propose one entry -> commit -> write and ingest the files (later entries wait) -> respond
//
// Ingested SSTables are durable immediately, but the applied index is not. After a crash the log is replayed from an earlier entry
// onto data that may already contain them. The result is the same, because they are ingested again at their log position. The
// region serves no requests until then.

// ingester builds SSTables from large writes, and flushes the data engine periodically while SSTables are being ingested. It is
// safe for concurrent use.
type ingester struct {
	cfg  *Config
	log  *slog.Logger
	data *engine.Engine

	ingested atomic.Int64 // bytes of ingest entries applied since flushIngested last flushed
}

// Tables is a set of SSTables for Store.Ingest.
type Tables struct {
	tables []engine.Table
	bytes  int64 // total size of the key-value pairs
	// first and last are the smallest and the largest key.
	first, last []byte
}

// Recycle releases the memory of the SSTables for reuse. They must not be used afterwards.
func (t *Tables) Recycle() {
	engine.Recycle(t.tables)
	t.tables = nil
}

// Bytes returns the encoded size of the SSTables.
func (t *Tables) Bytes() (n int) {
	for _, table := range t.tables {
		n += len(table)
	}
	return n
}

// NewTableWriter returns a writer that builds the SSTables for Ingest.
func (ig *ingester) NewTableWriter() *TableWriter {
	return &TableWriter{tables: ig.data.NewTableWriter()}
}

// TableWriter builds Tables from key-value pairs. Keys must be strictly ascending within a column family. It is not safe for
// concurrent use. The caller must call Finish or Abort.
type TableWriter struct {
	tables      *engine.TableWriter
	first, last []byte
}

// Put adds a pair. The caller may reuse the slices.
func (w *TableWriter) Put(cf storage.CF, key, value []byte) error {
	if w.first == nil || bytes.Compare(key, w.first) < 0 {
		w.first = append(w.first[:0], key...)
	}
	if bytes.Compare(key, w.last) > 0 {
		w.last = append(w.last[:0], key...)
	}
	return w.tables.Put(cf, key, value)
}

// Finish completes the SSTables and returns them.
func (w *TableWriter) Finish() (*Tables, error) {
	tables, err := w.tables.Finish()
	return &Tables{tables: tables, bytes: w.tables.Bytes(), first: w.first, last: w.last}, err
}

// Abort discards the SSTables. It does nothing after Finish.
func (w *TableWriter) Abort() { w.tables.Abort() }

// Ingest replicates SSTables atomically and returns once they are applied on this store. The keys must not be read or written
// concurrently. All peers of the region must support the command; package node defines the required wire version. It returns the
// same errors as Write.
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

// encodeIngest returns the entry payload for SSTables and the changes that accompany them.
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

// ingestBody is the decoded body of an ingest entry. It aliases the entry's memory.
type ingestBody struct {
	size    uint64 // total size of the key-value pairs in tables
	tables  []engine.Table
	changes []byte // encoded like the body of a write entry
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

// eachPut calls fn for each key-value pair in the SSTables.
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

// errNotIngested signals the apply loop that it must ingest an entry's SSTables before applying the entry.
var errNotIngested = errors.New("SSTables not ingested yet")

// applyIngest applies the changes that accompany an entry's SSTables. It returns errNotIngested if these have not been ingested.
func (l *applyLoop) applyIngest(a *applier, index uint64, body []byte) error {
	if a.ingested != index {
		return errNotIngested
	}
	in, err := decodeIngest(body)
	if err != nil {
		return err
	}
	a.bytes += in.size
	if l.shown {
		err := l.store.ingester.eachPut(in.tables, func(m storage.Modify) error {
			l.store.writes.ObservePut(m.CF, m.Key, m.Value)
			return nil
		})
		if err != nil {
			return err
		}
	}
	l.noteApplied(a, in.tables, in.changes)
	l.ingesting = a.p
	return l.applyWrite(a, in.changes)
}

// finishIngest writes the applied index of an ingest entry, after the observer has seen the entry. A crash before that replays the
// entry, so the observer cannot miss it.
func (l *applyLoop) finishIngest() error {
	if l.ingesting == nil {
		return nil
	}
	l.putApplied(l.ingesting)
	l.ingesting = nil
	defer l.batch.Reset()
	return l.batch.Commit(false)
}

// startIngest ingests the SSTables of a task's first entry in the background, because that writes and syncs files. The region's
// applier is paused until resumeIngest.
func (l *applyLoop) startIngest(a *applier, rest applyTask) error {
	e := &rest.entries[0]
	in, err := decodeIngest(e.Data[headerBytes:])
	if err != nil {
		return fmt.Errorf("region %d, entry %d: %w", a.p.regionID, e.Index, err)
	}
	if err := l.commit(); err != nil { // earlier entries must be applied first
		return err
	}
	a.paused = true
	a.backlog = append(a.backlog, rest)
	p, index, size := a.p, e.Index, len(e.Data)
	l.store.sup.goRun(func() { // bypasses the job queue, because the region is blocked
		if err := l.store.data.IngestTables(in.tables); err != nil {
			l.store.sup.fail(fmt.Errorf("region %d, entry %d: %w", p.regionID, index, err))
			return
		}
		p.apply.box.put(applyTask{p: p, ingested: index})
		l.store.ingester.flushIngested(size)
	})
	return nil
}

// ingestedFlushBytes is the number of ingested bytes that triggers a flush of the data engine. The flush is cheap, because SSTables
// bypass the memtable. It allows truncating the entries before the raft log's engine flushes them to its own SSTables.
const ingestedFlushBytes = 32 << 20

// flushIngested counts ingested bytes and flushes the data engine periodically. Without other writes the applied indexes would stay
// in the memtable, and the raft log could not be truncated.
func (ig *ingester) flushIngested(bytes int) {
	if ig.ingested.Add(int64(bytes)) < ingestedFlushBytes {
		return
	}
	ig.ingested.Store(0)
	if err := ig.data.AsyncFlush(); err != nil {
		ig.log.Warn("cannot flush to truncate the raft log", "err", err)
	}
}

// resumeIngest resumes applying at the entry whose SSTables have been ingested.
func (l *applyLoop) resumeIngest(a *applier, index uint64) error {
	a.ingested = index
	return l.unpause(a)
}
