package infoschema

import (
	"context"
	"maps"
	"runtime/metrics"
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// summaryTables are the tables with statistics since the start of the gateways.
func summaryTables() []performanceTable {
	const object = "OBJECT_TYPE s, OBJECT_SCHEMA s, OBJECT_NAME s, "
	operations := timerColumns("WAIT", "READ", "WRITE", "FETCH", "INSERT", "UPDATE", "DELETE")
	resetCounts := func(src Source) { src.TableUsage().ResetCounts() }
	resetWaits := func(src Source) { src.TableUsage().ResetWaits() }
	return []performanceTable{{
		name: "events_statements_summary_by_digest", rows: digests, gathered: true, keys: 2, needs: account.Process,
		reset: Source.ResetStatements,
		columns: "SCHEMA_NAME s, DIGEST s, DIGEST_TEXT t, " + timerColumns("WAIT") + `, SUM_LOCK_TIME u, SUM_ERRORS u, SUM_WARNINGS u,
			SUM_ROWS_AFFECTED u, SUM_ROWS_SENT u, SUM_ROWS_EXAMINED u, SUM_CREATED_TMP_DISK_TABLES u, SUM_CREATED_TMP_TABLES u,
			SUM_SELECT_FULL_JOIN u, SUM_SELECT_FULL_RANGE_JOIN u, SUM_SELECT_RANGE u, SUM_SELECT_RANGE_CHECK u, SUM_SELECT_SCAN u,
			SUM_SORT_MERGE_PASSES u, SUM_SORT_RANGE u, SUM_SORT_ROWS u, SUM_SORT_SCAN u, SUM_NO_INDEX_USED u,
			SUM_NO_GOOD_INDEX_USED u, MAX_CONTROLLED_MEMORY u, FIRST_SEEN m, LAST_SEEN m, QUANTILE_95 u, QUANTILE_99 u,
			QUANTILE_999 u, QUERY_SAMPLE_TEXT t, QUERY_SAMPLE_SEEN m, QUERY_SAMPLE_TIMER_WAIT u, ` + columnsByState("SUM_%s_TIME u") +
			", MAX_TOTAL_MEMORY u",
		zeros: "SUM_CPU_TIME COUNT_SECONDARY",
	}, {
		name: "table_io_waits_summary_by_index_usage", rows: indexUsage, gathered: true, keys: 4, ofTables: true, reset: resetCounts,
		columns: object + "INDEX_NAME s, " + operations,
	}, {
		name: "table_io_waits_summary_by_table", rows: tableUsage, gathered: true, keys: 3, ofTables: true, reset: resetCounts,
		columns: object + operations,
	}, {
		name: "table_lock_waits_summary_by_table", rows: tableWaits, gathered: true, keys: 3, ofTables: true, reset: resetWaits,
		columns: object + timerColumns("WAIT", "READ", "WRITE", "READ_NORMAL", "READ_WITH_SHARED_LOCKS", "READ_HIGH_PRIORITY",
			"READ_NO_INSERT", "READ_EXTERNAL", "WRITE_ALLOW_WRITE", "WRITE_CONCURRENT_INSERT", "WRITE_LOW_PRIORITY", "WRITE_NORMAL",
			"WRITE_EXTERNAL"),
	}, {
		name: "events_waits_summary_global_by_event_name", rows: tableWaits, gathered: true, keys: 1, needs: account.Process,
		reset: resetWaits, columns: "EVENT_NAME l, " + timerColumns("WAIT"),
	}, {
		name: "memory_summary_global_by_event_name", rows: heapSummary, gathered: true, keys: 1, needs: account.Process,
		columns: `EVENT_NAME l, COUNT_ALLOC u, COUNT_FREE u, SUM_NUMBER_OF_BYTES_ALLOC u, SUM_NUMBER_OF_BYTES_FREE u, LOW_COUNT_USED i,
			CURRENT_COUNT_USED i, HIGH_COUNT_USED i, LOW_NUMBER_OF_BYTES_USED i, CURRENT_NUMBER_OF_BYTES_USED i,
			HIGH_NUMBER_OF_BYTES_USED i`,
	}, {
		name: "setup_instruments", rows: instruments,
		columns: "NAME l, ENABLED s, TIMED s, PROPERTIES l, FLAGS s, VOLATILITY i, DOCUMENTATION t",
	}, {
		name: "setup_consumers", rows: consumers, columns: "NAME s, ENABLED s",
	}}
}

// setTimers sets the counter and the timers with a suffix, except for the average; see mergeRows.
func (v cells) setTimers(what string, count uint64, time insight.Spread) cells {
	v[countColumn(what)], v["SUM_TIMER_"+what] = count, picoseconds(time.Sum)
	v["MIN_TIMER_"+what], v["MAX_TIMER_"+what] = picoseconds(time.Min), picoseconds(time.Max)
	return v
}

func digests(_ context.Context, r *request) error {
	zone := r.Location()
	for _, s := range r.Statements() {
		r.add(cells{
			"SCHEMA_NAME": TextOrNull(s.DB), "DIGEST": s.Digest.Hash, "DIGEST_TEXT": s.Digest.Text,
			"SUM_ERRORS": s.Errors, "SUM_WARNINGS": s.Warnings, "SUM_ROWS_AFFECTED": s.Affected.Sum, "SUM_ROWS_SENT": s.Rows.Sum,
			"SUM_ROWS_EXAMINED": s.Examined.Sum, "SUM_SELECT_SCAN": s.FullScans, "SUM_NO_INDEX_USED": s.FullScans,
			"SUM_SORT_ROWS":         s.Sorted.Sum,
			"MAX_CONTROLLED_MEMORY": s.Memory.Max, "FIRST_SEEN": s.First.In(zone), "LAST_SEEN": s.Last.In(zone),
			"QUERY_SAMPLE_TEXT": s.Sample, "QUERY_SAMPLE_SEEN": s.Sampled.In(zone), "QUERY_SAMPLE_TIMER_WAIT": picoseconds(s.Latency.Max),
			"SUM_LOCK_TIME": picoseconds(lockTime(&s.Waits)), "MAX_TOTAL_MEMORY": s.Memory.Max,
			"QUANTILE_95": picoseconds(s.P95), "QUANTILE_99": picoseconds(s.P99), "QUANTILE_999": picoseconds(s.P999),
		}.setTimers("WAIT", s.Count, s.Latency).setWaits(&s.Waits))
	}
	return nil
}

// eachUsage calls visit with a row that names a table, and with the counters of each of its indexes and of the table itself. For
// another gateway, it omits those that were never used.
func (r *request) eachUsage(indexes bool, visit func(cells, *insight.Usage)) {
	one := func(t *schema.Table, index int64, name any) {
		u := r.TableUsage().Find(insight.UsageKey{Table: t.ID, Index: index})
		if u == nil && r.ForPeer() {
			return
		}
		if u == nil {
			u = new(insight.Usage)
		}
		visit(cells{"OBJECT_TYPE": "TABLE", "OBJECT_SCHEMA": t.DB, "OBJECT_NAME": t.Name, "INDEX_NAME": name}, u)
	}
	r.eachTable(false, func(t *schema.Table) {
		if t.View != nil {
			return
		}
		for _, ix := range t.Keys() {
			switch {
			case indexes && ix.Clustered:
				one(t, insight.PrimaryKey, ix.Name)
			case indexes:
				one(t, ix.ID, ix.Name)
			}
		}
		one(t, insight.NoIndex, nil)
	})
}

// indexUsage reports statements as fetches, where MySQL counts rows.
func indexUsage(_ context.Context, r *request) error {
	r.eachUsage(true, func(v cells, u *insight.Usage) { r.add(v.setOperations(u.Searches.Load(), &u.Rows)) })
	return nil
}

func tableUsage(_ context.Context, r *request) error {
	r.eachUsage(false, func(v cells, u *insight.Usage) { r.add(v.setOperations(u.Rows.Fetched.Load(), &u.Rows)) })
	return nil
}

// setOperations sets the counters of a summary of table I/O.
func (v cells) setOperations(fetches uint64, rows *insight.RowCounts) cells {
	inserts, updates, deletes := rows.Inserted.Load(), rows.Updated.Load(), rows.Deleted.Load()
	v["COUNT_FETCH"], v["COUNT_INSERT"], v["COUNT_UPDATE"], v["COUNT_DELETE"] = fetches, inserts, updates, deletes
	v["COUNT_READ"], v["COUNT_WRITE"], v["COUNT_STAR"] = fetches, inserts+updates+deletes, fetches+inserts+updates+deletes
	return v
}

// tableWaits reports the queries and DML that have waited for a metadata lock or a table lock.
func tableWaits(_ context.Context, r *request) error {
	r.eachUsage(false, func(v cells, u *insight.Usage) {
		add := func(what string, w insight.Waits) {
			row := maps.Clone(v)
			row["EVENT_NAME"] = metadataLockInstrument
			for _, suffix := range []string{"WAIT", what, what + "_NORMAL"} {
				row.setTimers(suffix, w.Count, w.Time)
			}
			r.add(row)
		}
		reads, writes := u.Waits()
		add("READ", reads)
		add("WRITE", writes)
	})
	return nil
}

// heapSummary reports the Go heap of the gateway's process.
func heapSummary(_ context.Context, r *request) error {
	samples := []metrics.Sample{
		{Name: "/gc/heap/allocs:objects"}, {Name: "/gc/heap/frees:objects"}, {Name: "/gc/heap/allocs:bytes"},
		{Name: "/gc/heap/frees:bytes"},
	}
	metrics.Read(samples)
	at := func(i int) uint64 { return samples[i].Value.Uint64() }
	r.add(cells{
		"EVENT_NAME": heapInstrument, "COUNT_ALLOC": at(0), "COUNT_FREE": at(1), "CURRENT_COUNT_USED": at(0) - at(1),
		"SUM_NUMBER_OF_BYTES_ALLOC": at(2), "SUM_NUMBER_OF_BYTES_FREE": at(3), "CURRENT_NUMBER_OF_BYTES_USED": at(2) - at(3),
	})
	return nil
}

// The names of the instruments. All are always enabled.
const (
	metadataLockInstrument = "wait/lock/metadata/sql/mdl"
	tableInstrument        = "wait/io/table/sql/handler"
	statementInstrument    = "statement/sql/statement"
	heapInstrument         = "memory/go/heap"
)

func instruments(_ context.Context, r *request) error {
	for _, instrument := range [][2]any{
		{metadataLockInstrument, "YES"}, {tableInstrument, "NO"}, {statementInstrument, "YES"}, {heapInstrument, nil},
	} {
		r.add(cells{"NAME": instrument[0], "ENABLED": "YES", "TIMED": instrument[1], "PROPERTIES": "", "VOLATILITY": int64(0)})
	}
	return nil
}

func consumers(_ context.Context, r *request) error {
	for _, name := range []string{"events_statements_current", "global_instrumentation", "thread_instrumentation"} {
		r.add(cells{"NAME": name, "ENABLED": "YES"})
	}
	summarizes := slices.Contains(r.Variables(true), [2]string{"tidb_enable_stmt_summary", "ON"})
	r.add(cells{"NAME": "statements_digest", "ENABLED": YesNo(summarizes)})
	r.add(cells{"NAME": "events_statements_cpu", "ENABLED": "NO"})
	return nil
}
