package engine

import (
	"cmp"
	"fmt"
	"log/slog"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Options configure an engine. Zero values stand for the defaults named.
type Options struct {
	// FS is the file system, the operating system's by default.
	FS vfs.FS
	// CacheBytes bounds the memtables and the caches together, 256 MiB by default. The cache of uncompressed blocks fills as they
	// are read, up to Engine.LimitCache.
	CacheBytes int64
	// VersionCacheBytes is the part of CacheBytes that caches single rows, an eighth by default.
	VersionCacheBytes int64
	// MemTableBytes is the size at which a memtable is flushed, 64 MiB by default; the first ones are smaller. Two
	// to four of them, of 256 MiB together, may be in memory before writers wait. On a small disk they are smaller.
	MemTableBytes int64
	// Compactions is the maximum number of concurrent compactions, 2 by default. Only a backlog starts more than one.
	Compactions int
	// OpenTables is how many tables stay open once they have been read, 1000 by default.
	OpenTables int
	// DisableWAL trades the durability of single commits for speed; see the package comment.
	DisableWAL bool
	// Uncompressed leaves tables as they are: for data that is deleted soon after it was written.
	Uncompressed bool
	// LateCompactions has compactions wait for StartCompactions: what there is to do first after a start shall have the machine
	// for itself.
	LateCompactions bool
	// Pace, if set, is called before each write of a flush or a compaction, and may pause it.
	Pace func()
	// Logger receives errors, stalls and, at debug level, flushes and compactions. slog.Default() by default.
	Logger *slog.Logger
}

const (
	defaultCacheBytes    = 256 << 20
	defaultMemTableBytes = 64 << 20
	defaultCompactions   = 2

	memTablesBytes = 256 << 20
	memTablesMax   = 4
	memTableMin    = 1 << 20
)

// memTableShare is the part of the disk that a memtable of the default size takes at most: there are several, and each of
// them is to be written when the disk is full.
const memTableShare = 128

// fitTo makes memtables smaller on a small disk.
func (o *Options) fitTo(space Space) {
	o.MemTableBytes = min(o.MemTableBytes, max(int64(space.Total/memTableShare), memTableMin))
}

func (o Options) withDefaults() Options {
	o.CacheBytes = cmp.Or(o.CacheBytes, defaultCacheBytes)
	o.VersionCacheBytes = cmp.Or(o.VersionCacheBytes, o.CacheBytes/versionCacheShare)
	o.MemTableBytes = cmp.Or(o.MemTableBytes, defaultMemTableBytes)
	o.Compactions = cmp.Or(o.Compactions, defaultCompactions)
	if o.FS == nil {
		o.FS = vfs.Default
	}
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	return o
}

// pebbleOptions are the options of the database; the caller adds the directory lock and the span policy.
func (o Options) pebbleOptions() *pebble.Options {
	po := &pebble.Options{
		FS:                          frugalFS{&pacedFS{o.FS, o.Pace}},
		Comparer:                    mvccComparer,
		DisableWAL:                  o.DisableWAL,
		MaxOpenFiles:                o.OpenTables,
		FormatMajorVersion:          pebble.FormatNewest,
		MemTableSize:                uint64(o.MemTableBytes),
		MemTableStopWritesThreshold: int(min(max(2, memTablesBytes/o.MemTableBytes), memTablesMax)),
		L0StopWritesThreshold:       1000,
		CompactionConcurrencyRange:  func() (int, int) { return 1, o.Compactions },
		BlockPropertyCollectors:     []func() pebble.BlockPropertyCollector{newCommitTSCollector, newVersionCollector},
		Logger:                      pebbleLogger{o.Logger},
	}
	o.shapeLevels(po)
	po.Experimental.EnableColumnarBlocks = func() bool { return true }
	// An ingested table joins the queue of memtables only by way of the write-ahead log.
	po.Experimental.DisableIngestAsFlushable = func() bool { return o.DisableWAL }
	return po
}

// pebbleLogger passes Pebble's own messages on.
type pebbleLogger struct{ log *slog.Logger }

// Infof implements pebble.Logger.
func (l pebbleLogger) Infof(format string, args ...any) { l.log.Debug(fmt.Sprintf(format, args...)) }

// Errorf implements pebble.Logger.
func (l pebbleLogger) Errorf(format string, args ...any) { l.log.Error(fmt.Sprintf(format, args...)) }

// Fatalf implements pebble.Logger. Pebble calls it where it cannot go on, such as a failed write of its manifest, and
// relies on its not returning.
func (l pebbleLogger) Fatalf(format string, args ...any) {
	msg := fmt.Sprintf(format, args...)
	l.log.Error(msg)
	panic("storage engine: " + msg)
}

// events logs what an operator wants to know, and tells the size estimate about flushes.
func (e *Engine) events() *pebble.EventListener {
	log := e.log
	return &pebble.EventListener{
		BackgroundError: func(err error) {
			log.Error("storage engine background error", "err", err.Error()) // without its stack trace
			e.compactions.failed()
		},
		DataCorruption: func(i pebble.DataCorruptionInfo) {
			log.Error("storage engine found corrupt data", "path", i.Path, "err", i.Details)
			e.damage.note(i)
		},
		DiskSlow:     func(i pebble.DiskSlowInfo) { log.Warn("disk is slow", "info", i.String()) },
		LowDiskSpace: func(i pebble.LowDiskSpaceInfo) { log.Warn("disk space is low", "info", i.String()) },
		WriteStallBegin: func(i pebble.WriteStallBeginInfo) {
			e.stalls.Add(1)
			log.Warn("write stall began", "reason", i.Reason)
		},
		WriteStallEnd: func() { log.Info("write stall ended") },
		FlushBegin:    func(pebble.FlushInfo) { e.unflushed.flushBegin() },
		FlushEnd: func(i pebble.FlushInfo) {
			e.unflushed.flushEnd(i.Err)
			select {
			case e.flushed <- struct{}{}:
			default:
			}
			log.Debug("flushed", "info", i.String())
		},
		CompactionEnd: func(i pebble.CompactionInfo) { log.Debug("compacted", "info", i.String()) },
		TableIngested: func(i pebble.TableIngestInfo) { log.Debug("ingested", "info", i.String()) },
	}
}
