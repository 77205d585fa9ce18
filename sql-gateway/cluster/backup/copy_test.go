package backup_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/storage/kvclient"
)

// fork stops r, and starts two clusters: one on its directory, and one on a copy. Both keep their backups in the same directory.
func (r *fixture) fork() (original, copied func() *fixture) {
	r.stop()
	dir := r.TempDir()
	require.NoError(r, os.CopyFS(dir, os.DirFS(r.dir)))
	files := filepath.Dir(r.location.String())
	return func() *fixture { return startFixture(r.T, r.dir, files) }, func() *fixture { return startFixture(r.T, dir, files) }
}

func objectsOf(t *testing.T, location objectstore.Store) (names []string) {
	for o, err := range location.List(t.Context(), "") {
		require.NoError(t, err)
		names = append(names, o.Name)
	}
	return names
}

// The schedule of a copy neither writes backups nor deletes them, whatever its statements say, until it has its own location.
func TestScheduleOfCopyStops(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)", "CREATE BACKUP SCHEDULE s TO 'location' FULL EVERY 1 SECOND RETENTION 1 DAY")
	r.awaitSchedule(func(s *backup.Schedule) bool { return s.LastFull > s.Earliest && s.LogEnd.To != 0 })
	r.exec("ALTER BACKUP SCHEDULE s FULL EVERY 1 DAY")
	r.flushSchedule()
	startOriginal, startCopy := r.fork()
	r = startOriginal()
	r.exec("INSERT INTO t VALUES (1)")
	r.flushSchedule()
	before := objectsOf(t, r.location)

	copied := startCopy()
	copied.exec("INSERT INTO t VALUES (2)", "ALTER BACKUP SCHEDULE s RETENTION 1 SECOND")
	altered := copied.now()
	progress := copied.awaitSchedule(func(*backup.Schedule) bool { return true }).Progress
	progress.LogError = "" // the next error is one with the new retention
	require.NoError(t, backup.SetProgress(t.Context(), copied.server.Gateway().Backups, "s", progress))
	stopped := copied.awaitSchedule(func(s *backup.Schedule) bool { return s.LogError != "" })
	require.Less(t, stopped.LogEnd.To, altered)
	require.Contains(t, stopped.LogError, "ALTER BACKUP SCHEDULE s TO")
	copied.refuses("ALTER BACKUP SCHEDULE s TO 'location'", "backups stopped")
	copied.exec("DROP BACKUP SCHEDULE s")
	copied.refuses("CREATE BACKUP SCHEDULE other TO 'location' RETENTION 1 SECOND", "backups stopped")
	require.Equal(t, before, slices.DeleteFunc(objectsOf(t, r.location), func(name string) bool {
		return strings.HasPrefix(name, "log/stopped_")
	}))

	r.exec("INSERT INTO t VALUES (4)")
	r.flushSchedule()
	r.check()
	require.NoError(t, r.inspect().Verify(t.Context(), nil))
	require.Len(t, r.inspect().Warnings(), 1)

	copied.exec("CREATE BACKUP SCHEDULE s TO 'staging' LOG EVERY 1 SECOND RETENTION 1 DAY")
	copied.awaitLog()
}

// history is one of two clusters with a common past. Each change adds a key, so the keys of a restore reveal their history.
type history struct {
	*fixture
	name string
	// otherNow returns a timestamp of the other cluster.
	otherNow func() uint64
}

func (h *history) origin() backup.Origin {
	return backup.Origin{Random: rand.Uint64, Members: func(context.Context) ([]*pdpb.Member, *pdpb.Member, error) {
		return []*pdpb.Member{{ClientUrls: []string{h.name}}}, nil, nil
	}}
}

// change commits later than everything that the other cluster has done.
func (h *history) change() {
	other := h.otherNow()
	require.Eventually(h, func() bool { return h.now() > other }, patience, 5*time.Millisecond)
	require.NoError(h, h.client.Update(h.Context(), func(txn *kvclient.Txn) error {
		return txn.Set(fmt.Appendf(nil, "a %s %d", h.name, h.now()), []byte("1"))
	}))
}

func (h *history) logOptions(to objectstore.Store) backup.LogOptions {
	return backup.LogOptions{
		To: to, SafePoints: h.cluster.PD(), Origin: h.origin(), ClusterID: 7,
		Every: time.Millisecond, Hold: time.Hour, Once: true, Logger: slog.New(slog.DiscardHandler),
		Variables: func(context.Context) (map[string]string, error) { return nil, nil },
		HistoryID: func(context.Context) (string, error) { return "", nil },
	}
}

// flush commits a change, and runs the log backup once.
func (h *history) flush(to objectstore.Store) error {
	h.change()
	return backup.WriteLog(h.Context(), h.client, h.logOptions(to))
}

func (h *history) backUp(to objectstore.Store) {
	h.change()
	_, err := backup.Write(h.Context(), h.client, backup.Options{
		To: objectstore.Below(to, fmt.Sprint(h.name, h.now(), "/")), SafePoints: h.cluster.PD(), Origin: h.origin(),
		Logger: slog.New(slog.DiscardHandler), Manifest: backup.Manifest{ClusterID: 7},
	})
	require.NoError(h, err)
}

// hasState reports whether pairs have the keys that h had at ts.
func (h *history) hasState(pairs []kvclient.Pair, ts uint64) bool {
	keys := kvclient.KeyRange{Start: []byte("a"), End: []byte("b")}
	want := h.readAll(h.client.Snapshot(min(ts, h.now())).Scan(h.Context(), keys, false))
	pairs = slices.DeleteFunc(slices.Clone(pairs), func(p kvclient.Pair) bool { return p.Key[0] != 'a' })
	return len(pairs) == len(want) && !slices.ContainsFunc(pairs, func(p kvclient.Pair) bool { return want[string(p.Key)] == "" })
}

func (h *history) requireNewest(location objectstore.Store) {
	h.Helper()
	pairs, ts, err := backup.Newest(h.Context(), location)
	require.NoError(h, err)
	require.True(h, h.hasState(pairs, ts))
}

// interceptedStore calls beforePublish, unless it is nil, when a segment is complete but not yet visible. An error fails the write.
type interceptedStore struct {
	objectstore.Store
	beforePublish func() error
}

func (s *interceptedStore) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	return s.Store.Put(ctx, name, func(w io.Writer) error {
		err := write(w)
		if hook := s.beforePublish; err == nil && hook != nil && strings.HasSuffix(name, ".log.zst") {
			s.beforePublish = nil
			return hook()
		}
		return err
	})
}

// A cluster and its copy share a location with a log from before the copy was made.
func TestLogOfTwoHistories(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	require.NoError(t, (&history{r, "original", r.now}).flush(r.location))
	startOriginal, startCopy := r.fork()
	original, copied := startOriginal(), startCopy()
	run := func(name string, test func(t *testing.T, original, copied *history, location objectstore.Store)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			location := newLocation(t)
			require.NoError(t, os.CopyFS(location.String(), os.DirFS(r.location.String())))
			a, b := *original, *copied
			a.T, b.T = t, t
			test(t, &history{&a, "original", b.now}, &history{&b, "copy", a.now}, location)
		})
	}
	run("the copy writes first", testCopyWritesFirst)
	run("a running writer is displaced", testRunningWriterStops)
	run("the log has another key", testLogWithAnotherKey)
	run("two writers of one cluster", testWritersOfOneCluster)
	for seed := range uint64(6) {
		run(fmt.Sprint("seed ", seed), func(t *testing.T, original, copied *history, location objectstore.Store) {
			testRandomWriters(t, rand.New(rand.NewPCG(seed, 0)), []*history{original, copied}, location)
		})
	}
}

func testCopyWritesFirst(t *testing.T, original, copied *history, location objectstore.Store) {
	_, common, err := backup.Newest(t.Context(), location)
	require.NoError(t, err)
	require.NoError(t, copied.flush(location))
	require.ErrorContains(t, original.flush(location), "Run scree backup log with an empty location")
	require.NoError(t, copied.flush(location))
	_, _, err = backup.Newest(t.Context(), location)
	require.ErrorContains(t, err, fmt.Sprint("--at ", common))
	c, err := backup.Inspect(t.Context(), location)
	require.NoError(t, err)
	require.ErrorContains(t, c.Verify(t.Context(), nil), "are probably those of a copy")
	pairs, _, err := backup.StateAt(t.Context(), location, common)
	require.NoError(t, err)
	require.True(t, original.hasState(pairs, common))
}

// The copy overtakes the first flush of a continuous log, and keeps the end marker.
func testRunningWriterStops(t *testing.T, original, copied *history, location objectstore.Store) {
	late := &interceptedStore{Store: location}
	var overtaken []byte
	marker := filepath.Join(location.String(), "log", "end.json")
	late.beforePublish = func() (err error) {
		require.NoError(t, copied.flush(location))
		overtaken, err = os.ReadFile(marker)
		return err
	}
	o, flushes := original.logOptions(late), 0
	o.Once, o.Wrote = false, func(uint64, int64) {
		flushes++
		require.Equal(t, 1, flushes)
		require.NoError(t, os.WriteFile(marker, overtaken, 0o600))
	}
	original.change()
	require.ErrorContains(t, backup.WriteLog(t.Context(), original.client, o), "backups stopped")
}

// A continuous log goes on from the segments that another command has added, so the log has no branches.
func testWritersOfOneCluster(t *testing.T, original, _ *history, location objectstore.Store) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o, flushes := original.logOptions(location), 0
	o.Once, o.Wrote = false, func(uint64, int64) {
		if flushes++; flushes == 3 {
			cancel()
			return
		}
		require.NoError(t, original.flush(location))
		original.change()
	}
	require.NoError(t, backup.WriteLog(ctx, original.client, o))
	original.requireNewest(location)
	c, err := backup.Inspect(t.Context(), location)
	require.NoError(t, err)
	require.Empty(t, c.Warnings())
}

// A readable full backup does not make a writer with the wrong key continue the log. A damaged end marker alone does not stop it.
func testLogWithAnotherKey(t *testing.T, original, _ *history, location objectstore.Store) {
	encrypted, err := objectstore.Encrypted(location, make([]byte, objectstore.KeyBytes))
	require.NoError(t, err)
	original.backUp(encrypted)
	require.ErrorIs(t, original.flush(encrypted), objectstore.ErrKey)
	require.NoError(t, os.WriteFile(filepath.Join(location.String(), "log", "end.json"), []byte("{"), 0o600))
	require.NoError(t, original.flush(location))
	original.requireNewest(location)
}

var errInjected = errors.New("injected failure")

// testRandomWriters has both clusters flush, race, fail and take full backups, while files get lost. Every restore that succeeds
// has a state of one of them, and in the end exactly one can go on.
func testRandomWriters(t *testing.T, rng *rand.Rand, both []*history, location objectstore.Store) {
	times := []uint64{0}
	flush := func(h *history, beforePublish func() error) (wrote bool) {
		err := h.flush(&interceptedStore{location, beforePublish})
		if err != nil && !errors.Is(err, errInjected) {
			require.ErrorContains(t, err, "backups stopped")
		}
		return err == nil
	}
	for step := range 8 {
		first, action := rng.IntN(2), rng.IntN(6)
		if step == 0 { // only the first writers can race
			action = rng.IntN(2)
		}
		switch h, other := both[first], both[1-first]; action {
		case 0:
			flush(h, func() error { flush(other, nil); return nil })
		case 1, 2:
			h.backUp(location)
		case 3:
			flush(h, func() error { return errInjected })
		case 4:
			require.NoError(t, location.Delete(t.Context(), "log/end.json"))
		default:
			flush(h, nil)
		}
		times = append(times, both[first].now())
		for _, at := range times {
			pairs, ts, err := backup.StateAt(t.Context(), location, at)
			require.NotErrorIs(t, err, fs.ErrNotExist)
			require.True(t, err != nil || both[0].hasState(pairs, ts) || both[1].hasState(pairs, ts), "step %d, time %d", step, at)
		}
	}
	winner := 0
	if flush(both[0], nil) {
		require.False(t, flush(both[1], nil))
	} else {
		winner = 1
		require.True(t, flush(both[1], nil))
	}
	c, err := backup.Inspect(t.Context(), location)
	require.NoError(t, err)
	require.Len(t, c.Ranges(), 1)
	require.NotEmpty(t, c.Warnings())
	for _, at := range times[1:] {
		pairs, ts, err := backup.StateAt(t.Context(), location, at)
		require.NoError(t, err)
		require.True(t, both[winner].hasState(pairs, ts), "time %d", at)
	}
}
