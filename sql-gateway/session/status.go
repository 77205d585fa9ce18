package session

import (
	"crypto/tls"
	"maps"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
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
	gw := s.gw
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	traffic := &gw.Connections.Totals.Traffic
	counts, questions := gw.Insight.Counts(), gw.queries.Load()
	if !global {
		counts, questions = s.counts, s.questions
		if s.conn != nil {
			traffic = s.conn.Traffic()
		}
	}
	connected, running := gw.Connections.Load()
	cipher, version := s.encryption()
	vars := map[string]string{
		"Bytes_received":       number(traffic.Received.Load()),
		"Bytes_sent":           number(traffic.Sent.Load()),
		"Compression":          sysvar.OnOff(s.conn.Compression() != ""),
		"Connections":          number(gw.Connections.Totals.Connections.Load()),
		"Max_used_connections": number(gw.Connections.Totals.MaxConnected.Load()),
		"Memory_used":          number(heapInUse()),
		"Queries":              number(gw.queries.Load()),
		"Questions":            number(questions),
		"Slow_queries":         number(gw.Insight.SlowCount()),
		"Ssl_cipher":           cipher,
		"Ssl_cipher_list":      "",
		"Ssl_version":          version,
		"Threads_connected":    strconv.Itoa(connected),
		"Threads_running":      strconv.Itoa(running),
		"Uptime":               strconv.Itoa(int(time.Since(gw.Started).Seconds())),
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

// encryption returns the values of the status variables Ssl_cipher and Ssl_version. Both are empty if the connection does not use
// TLS.
func (s *Session) encryption() (cipher, version string) {
	if s.conn == nil {
		return "", ""
	}
	state := s.conn.TLS()
	if state == nil {
		return "", ""
	}
	versions := map[uint16]string{tls.VersionTLS12: "TLSv1.2", tls.VersionTLS13: "TLSv1.3"}
	return account.CipherName(state.CipherSuite), versions[state.Version]
}
