package backup

import (
	"io"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/files/objectstore"
)

// minute returns the timestamp of a minute of some day.
func minute(n int) uint64 { return tso.At(time.Date(2026, 12, 22, 0, n, 0, 0, time.UTC)) }

// stubLocation has objects with the right names, and contents only in its manifests.
type stubLocation struct {
	*testing.T
	objectstore.Store
}

func (l stubLocation) put(names ...string) []string {
	for _, name := range names {
		require.NoError(l, l.Put(l.Context(), name, func(io.Writer) error { return nil }))
	}
	return names
}

func (l stubLocation) putFull(dir string, m Manifest) []string {
	m.Files = []File{{Name: "000001" + fileSuffix}}
	require.NoError(l, m.write(l.Context(), objectstore.Below(l.Store, dir)))
	return append(l.put(dir+m.Files[0].Name), dir+manifestName)
}

func (l stubLocation) putScheduled(n int) []string {
	return l.putFull(fullDir(minute(n)), Manifest{TS: minute(n), ClusterID: 7, Scheduled: true})
}

func (l stubLocation) names() (all []string) {
	for o, err := range l.List(l.Context(), "") {
		require.NoError(l, err)
		all = append(all, o.Name)
	}
	return all
}

// At every horizon, and after every single deletion, each time from the horizon on has the same source as before. Objects that the
// schedule has not written stay, even if they look like its own.
func TestRetentionKeepsRestorableTimesAndForeignObjects(t *testing.T) {
	store, err := objectstore.Open(t.TempDir())
	require.NoError(t, err)
	l, ctx, claimed := stubLocation{t, store}, t.Context(), claim{ClusterID: 7, Since: minute(5)}
	for _, n := range []int{10, 18, 30, 42} {
		l.putScheduled(n)
	}
	for n := 10; n < 50; n += 5 {
		if n != 25 { // the log was restarted at minute 30
			l.put(segmentName(link{span: span{minute(n), minute(n + 5)}}))
		}
	}
	l.put(fullDir(minute(12))+"000002"+fileSuffix, claimName) // of an owner that was killed
	unfinished := l.put(fullDir(minute(45)) + "000001" + fileSuffix)
	foreign := slices.Concat(
		l.put("notes.txt", "log/2026-12-22/notes.txt", fullDir(minute(10))+"notes.txt",
			segmentName(link{span: span{minute(1), minute(2)}})),
		l.putFull("monday/", Manifest{TS: minute(11), ClusterID: 7}),
		l.putFull(fullDir(minute(13)), Manifest{TS: minute(13), ClusterID: 7}),
		l.putFull(fullDir(minute(14)), Manifest{TS: minute(14), ClusterID: 8, Scheduled: true}),
		l.putFull(fullDir(minute(1)), Manifest{TS: minute(1), ClusterID: 7, Scheduled: true}),
	)
	sources := func(from int) (all []*Source) {
		own, err := inspectOwn(ctx, store, claimed)
		require.NoError(t, err)
		require.Empty(t, own.damaged)
		for n := from; n <= 50; n++ {
			s, _ := own.Source(minute(n)) // nil in the gap
			all = append(all, s)
		}
		return all
	}
	for horizon := range 55 {
		want := sources(horizon)
		own, err := inspectOwn(ctx, store, claimed)
		require.NoError(t, err)
		for _, name := range own.expire(minute(horizon)) {
			require.NoError(t, store.Delete(ctx, name))
			require.Equal(t, want, sources(horizon), "horizon %d, after %s", horizon, name)
		}
	}
	require.ElementsMatch(t, slices.Concat(foreign, unfinished, []string{
		claimName, fullDir(minute(42)) + manifestName, fullDir(minute(42)) + "000001" + fileSuffix,
		segmentName(link{span: span{minute(40), minute(45)}}), segmentName(link{span: span{minute(45), minute(50)}}),
	}), l.names())
}

// A full backup that lacks a file does not replace the one before it.
func TestRetentionDoesNotRelyOnDamagedBackup(t *testing.T) {
	store, err := objectstore.Open(t.TempDir())
	require.NoError(t, err)
	l := stubLocation{t, store}
	l.putScheduled(10)
	l.put(segmentName(link{span: span{minute(10), minute(15)}}), segmentName(link{span: span{minute(15), minute(30)}}))
	lost := l.putScheduled(20)[0]
	require.NoError(t, store.Delete(t.Context(), lost))
	own, err := inspectOwn(t.Context(), store, claim{ClusterID: 7})
	require.NoError(t, err)
	require.Equal(t, []string{path.Dir(lost) + "/"}, own.damaged)
	require.Empty(t, own.expire(minute(25)))
}

// Verify accepts that a schedule deletes files or has not finished a backup, but not that files are lost.
func TestVerifyBesideSchedule(t *testing.T) {
	store, err := objectstore.Open(t.TempDir())
	require.NoError(t, err)
	l, ctx := stubLocation{t, store}, t.Context()
	l.put(claimName, fullDir(minute(30))+"000001"+fileSuffix)
	expired := l.putScheduled(10)
	kept := &Manifest{TS: minute(20), ClusterID: 7, Scheduled: true}
	require.NoError(t, kept.write(ctx, objectstore.Below(store, fullDir(kept.TS))))
	c, err := Inspect(ctx, store)
	require.NoError(t, err)
	require.NoError(t, store.Delete(ctx, expired[0]))
	require.ErrorContains(t, c.Verify(ctx, nil), "000001"+fileSuffix)
	require.NoError(t, store.Delete(ctx, expired[1]))
	require.NoError(t, c.Verify(ctx, nil))
}

func TestNextFullKeepsItsTimeOfDay(t *testing.T) {
	for _, starts := range []int{5, 65, 605} {
		for last, want := range map[int]int{4: 5, 5: 65, 64: 65, 66: 125} {
			s := Schedule{Starts: minute(starts), FullEvery: time.Hour, Progress: Progress{LastFull: minute(last) + 1}}
			require.Equal(t, minute(want), s.NextFull(), "starts %d, last %d", starts, last)
		}
	}
}

// The earliest restorable time is after the last gap, but a full backup that is ahead of the log is no gap.
func TestEarliestRestorableTime(t *testing.T) {
	store, err := objectstore.Open(t.TempDir())
	require.NoError(t, err)
	l := stubLocation{t, store}
	for _, n := range []int{10, 20, 30} {
		l.putScheduled(n)
	}
	l.put(segmentName(link{span: span{minute(10), minute(15)}}), segmentName(link{span: span{minute(20), minute(25)}}))
	own, err := inspectOwn(t.Context(), store, claim{ClusterID: 7})
	require.NoError(t, err)
	require.Equal(t, minute(20), own.earliest(minute(20)))
	require.Equal(t, minute(30), own.earliest(minute(30)), "the log has been restarted")
}

func TestCleanupOfAFailedBackupKeepsForeignObjects(t *testing.T) {
	store, err := objectstore.Open(t.TempDir())
	require.NoError(t, err)
	l := stubLocation{t, store}
	l.putFull("", Manifest{})
	l.put("000002-2"+fileSuffix, "raw-000001"+fileSuffix, rawManifestName)
	foreign := append(l.putFull("other/", Manifest{}), l.put("notes.txt", "mine"+fileSuffix)...)
	require.NoError(t, deleteUnfinished(t.Context(), store))
	require.ElementsMatch(t, foreign, l.names())
}
