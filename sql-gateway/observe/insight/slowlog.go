package insight

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/klauspost/compress/s2"

	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// SlowLog writes statements as TiDB does, in the form of MySQL's slow log:
//
//	# Time: 2026-11-20T10:00:00.123456789Z
//	# Txn_start_ts: 449012345678901234
//	# User@Host: root[root] @ 127.0.0.1 [127.0.0.1]
//	# Conn_ID: 7
//	# Query_time: 1.5
//	...
//	use test;
//	select ...;
//
// A line of a statement's text that begins with # gets a space before it, so that no text looks like the head of an entry.
// Safe for concurrent use.
type SlowLog struct {
	log    *Log
	failed func(error)
	broken atomic.Bool // writing has failed; told once
	// pending counts the writes in progress, and overdue those among them whose statements have stopped waiting.
	pending, overdue atomic.Int64
}

func openSlowLog(file LogFile, failed func(error)) (*SlowLog, error) {
	if failed == nil {
		failed = func(error) {}
	}
	log, err := OpenLog(file)
	if err != nil {
		return nil, fmt.Errorf("slow log: %w", err)
	}
	return &SlowLog{log: log, failed: failed}, nil
}

func (l *SlowLog) close() error { return l.log.Close() }

// A statement waits up to writeWait for its entry, and not at all while the disk is known to hang. Beyond pendingMax, entries are
// dropped.
const writeWait, pendingMax = 250 * time.Millisecond, 4096

func (l *SlowLog) write(st *Statement) {
	if l.pending.Add(1) > pendingMax {
		l.finish(errors.New("the disk is too slow; entries are dropped"))
		return
	}
	entry, released := appendEntry(nil, st), make(chan struct{})
	late := time.AfterFunc(writeWait, func() {
		l.overdue.Add(1)
		close(released)
	})
	go func() {
		if l.finish(l.log.Append(entry)); late.Stop() {
			close(released)
		} else {
			l.overdue.Add(-1)
		}
	}()
	if l.overdue.Load() <= 0 {
		<-released
	}
}

// finish ends a pending write.
func (l *SlowLog) finish(err error) {
	l.pending.Add(-1)
	if broken := l.broken.Swap(err != nil); err != nil && !broken {
		l.failed(fmt.Errorf("slow log: %w", err))
	}
}

// timeLayout is that of the log's times.
const timeLayout = "2006-01-02T15:04:05.999999999Z07:00"

// oneLine keeps names from breaking lines.
var oneLine = strings.NewReplacer("\n", " ", "\r", " ")

func appendEntry(b []byte, st *Statement) []byte {
	seconds := func(d float64) string { return strconv.FormatFloat(d, 'f', -1, 64) }
	b = fmt.Appendf(b, "# Time: %s\n", st.Begin.Add(st.Took).Format(timeLayout))
	if st.StartTS != 0 {
		b = fmt.Appendf(b, "# Txn_start_ts: %d\n", st.StartTS)
	}
	user := oneLine.Replace(st.User)
	b = fmt.Appendf(b, "# User@Host: %s[%s] @ %s [%s]\n# Conn_ID: %d\n", user, user, hostName(st.Host), st.Host, st.Connection)
	b = fmt.Appendf(b, "# Query_time: %s\n# Parse_time: %s\n# Compile_time: %s\n", seconds(st.Took.Seconds()), seconds(st.Parse.Seconds()), seconds(st.Compile.Seconds()))
	b = appendWaits(b, st)
	if s := &st.Stores; s.Tasks > 0 {
		b = fmt.Appendf(b, "# Process_time: %s Wait_time: %s Request_count: %d Total_keys: %d Process_keys: %d\n",
			seconds(s.Process.Seconds()), seconds(s.Wait.Seconds()), s.Tasks, s.TotalKeys, s.ProcessedKeys)
	}
	if st.DB != "" {
		b = fmt.Appendf(b, "# DB: %s\n", oneLine.Replace(st.DB))
	}
	b = fmt.Appendf(b, "# Is_internal: %v\n# Digest: %s\n# Num_cop_tasks: %d\n# Mem_max: %d\n# Rows_sent: %d\n# Rows_affected: %d\n# Prepared: %v\n# Succ: %v\n",
		false, st.Digest.Hash, st.Stores.Tasks, st.MemoryMax, st.Rows, st.Affected, st.Prepared, st.Code == 0)
	if st.Plan != nil {
		b = fmt.Appendf(b, "# Plan: tidb_decode_plan('%s')\n", encodePlan(st.Plan()))
	}
	if st.DB != "" {
		b = fmt.Appendf(b, "use %s;\n", oneLine.Replace(st.DB))
	}
	text := strings.TrimRight(history.Clip(st.Text, sampleMax), "; \n\t\r")
	b = append(b, strings.ReplaceAll("\n"+text, "\n#", "\n #")[1:]...)
	return append(b, ";\n"...)
}

// hostName is what stands before an address: localhost for the machine itself.
func hostName(addr string) string {
	if ip := net.ParseIP(addr); ip != nil && ip.IsLoopback() {
		return "localhost"
	}
	return addr
}

// encodePlan packs a plan into one line: snappy, as base64.
func encodePlan(plan string) string {
	return base64.StdEncoding.EncodeToString(s2.EncodeSnappy(nil, []byte(plan)))
}

// planMax bounds a plan that is unpacked, in bytes.
const planMax = 1 << 20

func decodePlan(packed string) (string, error) {
	raw, err := base64.StdEncoding.DecodeString(packed)
	if err != nil {
		return "", err
	}
	if n, err := s2.DecodedLen(raw); err != nil || n > planMax {
		return "", fmt.Errorf("a plan of %d bytes: %w", n, err)
	}
	plan, err := s2.Decode(nil, raw)
	return string(plan), err
}
