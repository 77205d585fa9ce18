package session

import (
	"maps"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"time"
)

// commandNames maps statement labels to the suffixes of MySQL's Com_* status variables. Labels without such a variable are omitted.
var commandNames = map[string]string{
	"AlterTable": "alter_table", "AnalyzeTable": "analyze", "Begin": "begin", "Commit": "commit", "CreateDatabase": "create_db",
	"CreateIndex": "create_index", "CreateTable": "create_table", "CreateUser": "create_user", "CreateView": "create_view",
	"Deallocate": "dealloc_sql",
	"Delete":     "delete", "DropDatabase": "drop_db", "DropIndex": "drop_index", "DropTable": "drop_table", "DropView": "drop_view",
	"Execute": "execute_sql", "Grant": "grant", "Insert": "insert", "LoadData": "load", "Optimize": "optimize",
	"Prepare": "prepare_sql",
	"Replace": "replace", "Revoke": "revoke", "Rollback": "rollback", "Savepoint": "savepoint", "Select": "select",
	"Set":           "set_option",
	"TruncateTable": "truncate", "Update": "update", "Use": "change_db",
}

// Status implements infoschema.Source. It returns only the status variables that the gateway tracks, and omits MySQL's variables
// for features that do not exist here.
func (src source) Status(global bool) [][2]string {
	s := src.e.s
	srv := s.srv
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	traffic := &srv.conns.totals.traffic
	counts, questions := srv.stats.insight.Counts(), srv.stats.queries.Load()
	if !global {
		counts, questions = s.counts, s.questions
		if s.conn != nil {
			traffic = s.conn.Traffic()
		}
	}
	connected, running := srv.conns.load()
	cipher, version := s.encryption()
	vars := map[string]string{
		"Bytes_received":       number(traffic.Received.Load()),
		"Bytes_sent":           number(traffic.Sent.Load()),
		"Compression":          onOff(s.conn.Compression() != ""),
		"Connections":          number(srv.conns.totals.connections.Load()),
		"Max_used_connections": number(srv.conns.totals.maxConnected.Load()),
		"Memory_used":          number(heapInUse()),
		"Queries":              number(srv.stats.queries.Load()),
		"Questions":            number(questions),
		"Slow_queries":         number(srv.stats.insight.SlowCount()),
		"Ssl_cipher":           cipher,
		"Ssl_cipher_list":      "",
		"Ssl_version":          version,
		"Threads_connected":    strconv.Itoa(connected),
		"Threads_running":      strconv.Itoa(running),
		"Uptime":               strconv.Itoa(int(time.Since(srv.stats.started).Seconds())),
	}
	vars["Compression_algorithm"] = s.conn.Compression()
	for _, pages := range []string{"total", "free", "dirty"} { // there is no buffer pool, and tools compute with these
		vars["Innodb_buffer_pool_pages_"+pages] = "0"
	}
	for kind, name := range commandNames {
		vars["Com_"+name] = number(counts[kind])
	}
	out := make([][2]string, 0, len(vars))
	ignoringCase := func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) }
	for _, name := range slices.SortedFunc(maps.Keys(vars), ignoringCase) {
		out = append(out, [2]string{name, vars[name]})
	}
	return out
}

// heapInUse returns runtime.MemStats.HeapInuse without stopping all goroutines.
func heapInUse() uint64 {
	samples := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/unused:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() + samples[1].Value.Uint64()
}

func onOff(on bool) string {
	if on {
		return "ON"
	}
	return "OFF"
}
