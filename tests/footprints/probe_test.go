package footprints

import (
	"database/sql"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// footprint describes the locks of a statement.
type footprint struct {
	Statement string `json:"statement"`
	// Result is the number of rows that it has returned or changed. Sum adds the returned values, unless a LIMIT chooses among them.
	Result int `json:"result"`
	Sum    int `json:"sum,omitempty"`
	// Rows counts the rows whose record or any index entry is locked, and Exclusive those whose record is locked exclusively.
	Rows      int `json:"rows"`
	Exclusive int `json:"exclusive"`
	// Gaps counts those that admit no insert, in the index of each table that has the most.
	Gaps int `json:"gaps"`
	// Shared has the first and the last number of each run of rows that are locked, but not exclusively.
	Shared [][2]int `json:"shared,omitempty"`

	exclusiveRows []int
}

// site is a server with a world in it.
type site struct {
	*testing.T
	*world
	holder, prober *sql.Conn
	thread         string // of the holder
	innoDB         bool
}

func newSite(t *testing.T, db *sql.DB, w *world, innoDB bool) *site {
	s := &site{T: t, world: w, innoDB: innoDB, holder: sqltest.Connect(t, db), prober: sqltest.Connect(t, db)}
	s.run(s.holder, "DROP DATABASE IF EXISTS footprints", "CREATE DATABASE footprints", "USE footprints")
	s.run(s.holder, w.statements()...)
	s.run(s.prober, "USE footprints")
	s.thread = s.run(s.holder, "SELECT PS_CURRENT_THREAD_ID()")[0][0]
	return s
}

// run returns the rows of the last statement.
func (s *site) run(conn *sql.Conn, statements ...string) (rows [][]string) {
	for _, text := range statements {
		rows = sqltest.Query(s, conn, text).Texts("")
	}
	return rows
}

func (s *site) analyze() { s.run(s.holder, "ANALYZE TABLE owner, job, part") }

// measure runs a statement in a transaction, which it rolls back. Another session tries to lock each row meanwhile. The gaps are
// those of data_locks, because an insert cannot refuse to wait.
func (s *site) measure(statement string) footprint {
	f := s.begin(statement)
	defer s.run(s.holder, "ROLLBACK")
	locks := map[[2]string][]listedLock{}
	for _, l := range s.run(s.prober, "SELECT object_name, index_name, lock_mode, lock_data FROM performance_schema.data_locks "+
		"WHERE lock_type = 'RECORD' AND thread_id = "+s.thread) {
		locks[[2]string(l)] = append(locks[[2]string(l)], s.parseLock(l[2], l[3]))
	}
	for _, t := range s.tables() {
		if !strings.Contains(statement, " "+t.name+" ") {
			continue
		}
		shareable, free := s.lockable(t, "SHARE"), s.lockable(t, "UPDATE")
		for i, row := range t.rows {
			switch key := joinInts(t.entry(t.indexes[0], row)); {
			case !shareable[key]:
				f.Rows, f.Exclusive, f.exclusiveRows = f.Rows+1, f.Exclusive+1, append(f.exclusiveRows, t.first+i)
			case !free[key]:
				f.Rows, f.Shared = f.Rows+1, addToRuns(f.Shared, t.first+i)
			case slices.ContainsFunc(t.indexes[1:], func(ix index) bool {
				return s.locksEntry(locks[[2]string{t.name, ix.name}], t.entry(ix, row))
			}):
				f.Rows++
			}
		}
		gaps := 0
		for _, ix := range t.indexes {
			gaps = max(gaps, s.lockedGaps(t, ix, locks[[2]string{t.name, ix.name}]))
		}
		f.Gaps += gaps
	}
	return f
}

// begin opens the holder's transaction with a statement, and returns its result.
func (s *site) begin(statement string) footprint {
	rows := s.run(s.holder, "BEGIN", statement)
	f := footprint{Statement: statement, Result: len(rows)}
	if !strings.HasPrefix(statement, "SELECT") {
		f.Result = s.parseKey(s.run(s.holder, "SELECT ROW_COUNT()")[0][0])[0]
	}
	for _, row := range rows {
		if row[0] != "" && !strings.Contains(statement, "LIMIT") {
			f.Sum += s.parseKey(row[0])[0]
		}
	}
	return f
}

func addToRuns(runs [][2]int, n int) [][2]int {
	if last := len(runs) - 1; last >= 0 && runs[last][1] == n-1 {
		runs[last][1] = n
		return runs
	}
	return append(runs, [2]int{n, n})
}

// lockable returns the primary keys of the rows that the prober can lock in a mode.
func (s *site) lockable(t *table, mode string) map[string]bool {
	defer s.run(s.prober, "ROLLBACK")
	keys := map[string]bool{}
	query := fmt.Sprintf("SELECT %s, v FROM %s FOR %s SKIP LOCKED", t.names(t.indexes[0].columns), t.name, mode)
	for _, row := range s.run(s.prober, "BEGIN", query) {
		keys[strings.Join(row[:len(row)-1], ", ")] = true
	}
	return keys
}

// listedLock is a row of data_locks.
type listedLock struct {
	mode, data string
	// from and to are the bounds of Scree's data, which is an interval or a single key.
	from, to bound
}

// bound is a prefix of keys.
type bound struct {
	values []int
	open   bool
}

func (s *site) locksEntry(locks []listedLock, entry []int) bool {
	text := joinInts(entry)
	return slices.ContainsFunc(locks, func(l listedLock) bool {
		if s.innoDB {
			return l.data == text && !strings.HasSuffix(l.mode, ",GAP")
		}
		return l.contains(entry)
	})
}

// lockedGaps counts the locked gaps before the entries of an index, and after the last one.
func (s *site) lockedGaps(t *table, ix index, locks []listedLock) (n int) {
	locks = slices.DeleteFunc(slices.Clone(locks), func(l listedLock) bool { return l.mode[1:] != "" && l.mode[1:] != ",GAP" })
	if s.innoDB { // it names the entry after each gap
		gaps := map[string]bool{}
		for _, l := range locks {
			gaps[l.data] = true
		}
		return len(gaps)
	}
	probes := [][]int{{math.MaxInt32}}
	for _, row := range t.rows {
		key := t.entry(ix, row)
		if ix.unique {
			key = key[:len(ix.columns)]
		}
		key[len(key)-1]--
		probes = append(probes, key)
	}
	for _, key := range probes {
		if slices.ContainsFunc(locks, func(l listedLock) bool { return l.contains(key) }) {
			n++
		}
	}
	return n
}

var interval = regexp.MustCompile(`^([\[(])(-?\w+|\([^()]+\)), (-?\w+|\([^()]+\))([\])])$`)

func (s *site) parseLock(mode, data string) listedLock {
	l := listedLock{mode: mode, data: data}
	if m := interval.FindStringSubmatch(data); m != nil {
		l.from, l.to = bound{s.parseKey(m[2]), m[1] == "("}, bound{s.parseKey(m[3]), m[4] == ")"}
	} else if !s.innoDB {
		l.from.values = s.parseKey(data)
		l.to = l.from
	}
	return l
}

func (s *site) parseKey(key string) (values []int) {
	if encoded, ok := strings.CutPrefix(key, "0x"); ok { // integers with their flags, and then the flag of the least one
		raw, err := hex.DecodeString(encoded)
		require.NoError(s, err, key)
		for ; len(raw) > 8; raw = raw[9:] {
			values = append(values, int(binary.BigEndian.Uint64(raw[1:])^1<<63))
		}
		return append(values, math.MinInt)
	}
	for text := range strings.SplitSeq(strings.Trim(key, "()"), ", ") {
		v, err := strconv.Atoi(text)
		switch text {
		case "supremum":
			v = math.MaxInt
		case "infimum", "NULL":
			v = math.MinInt
		default:
			require.NoError(s, err, key)
		}
		values = append(values, v)
	}
	return values
}

func (l listedLock) contains(key []int) bool {
	compare := func(b bound) int { return slices.Compare(key[:min(len(key), len(b.values))], b.values) }
	low, high := compare(l.from), compare(l.to)
	return (low > 0 || low == 0 && !l.from.open) && (high < 0 || high == 0 && !l.to.open)
}
