package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/storage/backuptask"
)

// at returns the timestamp of a Unix time in seconds.
func at(second int) uint64 { return tso.Compose(int64(second)*1000, 0) }

// testLocation is a backup location to which a test writes full backups and log segments directly.
type testLocation struct {
	*testing.T
	objectstore.Store
}

func newTestLocation(t *testing.T) *testLocation {
	s, err := objectstore.Open(t.TempDir())
	require.NoError(t, err)
	return &testLocation{t, s}
}

// writeFull writes a full backup of pairs, each given as "key=value".
func (p *testLocation) writeFull(dir string, second int, pairs ...string) {
	to, m := objectstore.Below(p.Store, dir), &Manifest{TS: at(second), ClusterID: 7, Variables: map[string]string{"from": "full"}}
	name := "000001" + fileSuffix
	require.NoError(p, to.Put(p.Context(), name, func(out io.Writer) error {
		w, err := backuptask.NewWriter(out, name)
		require.NoError(p, err)
		for _, kv := range pairs {
			k, v, _ := bytes.Cut([]byte(kv), []byte("="))
			require.NoError(p, w.Add(k, v))
		}
		m.Files = []File{w.File}
		return w.Flush()
	}))
	require.NoError(p, m.write(p.Context(), to))
}

type put struct {
	second int
	key    string
	val    string // empty for a deletion
}

// writeSegment writes a log segment.
func (p *testLocation) writeSegment(from, to int, puts ...put) {
	s := span{at(from), at(to)}
	require.NoError(p, p.Put(p.Context(), segmentName(link{span: s}), func(out io.Writer) error {
		w, err := newSegmentWriter(out, segmentHead{ClusterID: 7, span: s, Variables: map[string]string{"from": fmt.Sprint("log ", to)}})
		require.NoError(p, err)
		for _, x := range puts {
			val := []byte(x.val)
			if x.val == "" {
				val = nil
			}
			require.NoError(p, w.add([]byte(x.key), at(x.second), val))
		}
		return w.close()
	}))
}

// restore returns the pairs that a restore to ts would write, and the value of the global variable "from".
func (p *testLocation) restore(ts uint64) (pairs []string, from string, err error) {
	c, err := Inspect(p.Context(), p)
	require.NoError(p, err)
	s, err := c.Source(ts)
	if err != nil {
		return nil, "", err
	}
	all, variables, err := s.visitAll(p.Context())
	for _, pair := range all {
		pairs = append(pairs, fmt.Sprintf("%s=%s", pair.Key, pair.Value))
	}
	return pairs, variables["from"], err
}

// A restore applies the newest version of each key to the latest full backup before the target timestamp. The order of the versions
// in the log does not matter.
func TestReplayAppliesNewestVersions(t *testing.T) {
	p := newTestLocation(t)
	p.writeFull("", 10, "a=1", "b=1", "c=1", "ma=1")
	p.writeSegment(10, 20, put{15, "b", "3"}, put{12, "b", "2"}, put{18, "a", ""}, put{11, "aa", "new"}, put{19, "z", "new"})
	p.writeSegment(20, 30, put{21, "b", ""}, put{25, "a", "4"}, put{30, "b", "5"})
	// overlapping segment from a second writer
	p.writeSegment(15, 25, put{18, "a", ""}, put{19, "z", "new"}, put{21, "b", ""}, put{25, "a", "4"})
	p.writeFull("full/later/", 40, "x=1")
	for second, want := range map[int][]string{
		10: {"a=1", "b=1", "c=1", "ma=1"},
		12: {"a=1", "aa=new", "b=2", "c=1", "ma=1"},
		18: {"aa=new", "b=3", "c=1", "ma=1"},
		22: {"aa=new", "c=1", "ma=1", "z=new"},
		30: {"a=4", "aa=new", "b=5", "c=1", "ma=1", "z=new"},
		40: {"x=1"},
		0:  {"x=1"},
	} {
		got, from, err := p.restore(at(second))
		require.NoError(t, err)
		require.Equal(t, want, got, second)
		wantFrom := map[int]string{10: "full", 12: "log 20", 18: "log 20", 22: "log 25", 30: "log 30", 40: "full", 0: "full"}
		require.Equal(t, wantFrom[second], from, second)
	}
	for second, want := range map[int]string{
		9:  "the oldest backup in",
		31: "ends at 1970-01-01 00:00:30.000 UTC",
		41: "ends at 1970-01-01 00:00:40.000 UTC",
	} {
		_, _, err := p.restore(at(second))
		require.ErrorContains(t, err, want)
	}
	p.writeSegment(50, 60)
	_, _, err := p.restore(at(55))
	require.ErrorContains(t, err, "has a gap between 1970-01-01 00:00:40.000 UTC and 1970-01-01 00:00:50.000 UTC")
	require.NoError(t, writeEndMarker(t.Context(), p, endMarker{link: link{span: span{at(40), at(50)}}}))
	got, _, err := p.restore(at(55))
	require.NoError(t, err)
	require.Equal(t, []string{"x=1"}, got)
}

// A log prefers to resume at its own end, so that a full backup taken during an interruption leaves no gap. That full backup is the
// fallback.
func TestLogResumePoints(t *testing.T) {
	p := newTestLocation(t)
	ends := func() []uint64 {
		c, err := Inspect(t.Context(), p)
		require.NoError(t, err)
		return c.resumePoints()
	}
	require.Empty(t, ends())
	p.writeFull("", 10)
	require.Equal(t, []uint64{at(10)}, ends())
	p.writeSegment(10, 20)
	p.writeSegment(5, 15)
	require.Equal(t, []uint64{at(20)}, ends())
	p.writeFull("later/", 30)
	require.Equal(t, []uint64{at(20), at(30)}, ends())
	require.NoError(t, writeEndMarker(t.Context(), p, endMarker{link: link{span: span{at(20), at(40)}}}))
	require.Equal(t, []uint64{at(40)}, ends())
	c, err := Inspect(t.Context(), p)
	require.NoError(t, err)
	require.Equal(t, at(20), c.lastSegmentEnd(at(40)).ts, "the next segment begins where the last one ended")
}

// Replay recreates the data of tables that garbage collection deleted after the full backup. It therefore keeps their drop records,
// so that the data is collected again.
func TestReplayKeepsPurges(t *testing.T) {
	p := newTestLocation(t)
	dropped := string(memcmp.AppendInt64([]byte("m_k"), 5))
	garbage := string(memcmp.AppendInt64([]byte("m_b"), 6))
	p.writeFull("", 10, garbage+`={"ts":1,"tables":[5]}`, "u1=row")
	p.writeSegment(10, 20, put{12, garbage, ""}, put{13, dropped, `{"ts":1}`}, put{14, dropped, ""})
	got, _, err := p.restore(0)
	require.NoError(t, err)
	require.Equal(t, []string{garbage + `={"ts":1,"tables":[5]}`, "u1=row"}, got, "the drop record of a recovered table stays deleted")
	p.writeSegment(20, 30, put{22, dropped, `{"ts":2,"gone":true}`}, put{23, dropped, ""})
	got, _, err = p.restore(0)
	require.NoError(t, err)
	require.Equal(t, []string{garbage + `={"ts":1,"tables":[5]}`, dropped + `={"ts":2,"gone":true}`, "u1=row"}, got)
}

// Verify finds damaged files, missing files and unfinished backups without a restore.
func TestVerifyFindsDamage(t *testing.T) {
	p := newTestLocation(t)
	p.writeFull("", 10, "a=1", "b=1")
	p.writeSegment(10, 20, put{15, "b", "3"})
	check := func() error {
		c, err := Inspect(t.Context(), p)
		require.NoError(t, err)
		return c.Verify(t.Context(), nil)
	}
	require.NoError(t, check())
	c, err := Inspect(t.Context(), p)
	require.NoError(t, err)
	require.Equal(t, []Range{{tso.Time(at(10)).UTC(), tso.Time(at(20)).UTC()}}, c.Ranges())

	p.writeFull("half/", 30, "a=1")
	require.NoError(t, p.Delete(t.Context(), "half/"+manifestName))
	require.ErrorContains(t, check(), "half/ is incomplete: the backup was not finished")
	require.NoError(t, p.Delete(t.Context(), "half/000001"+fileSuffix))

	name := segmentName(link{span: span{at(10), at(20)}})
	whole := p.read(name)
	for i := 6; i < len(whole); i++ { // skip the zstd frame header, where some changes are harmless
		damaged := bytes.Clone(whole)
		damaged[i] ^= 0x41
		p.write(name, damaged)
		require.Error(t, check(), i)
		p.write(name, whole[:i])
		require.Error(t, check(), i)
	}
	p.write(name, whole)
	require.NoError(t, check())
	require.NoError(t, p.Delete(t.Context(), "000001"+fileSuffix))
	require.ErrorContains(t, check(), "000001"+fileSuffix)
}

func (p *testLocation) read(name string) []byte {
	r, err := p.Get(p.Context(), name)
	require.NoError(p, err)
	text, err := io.ReadAll(r)
	require.NoError(p, errors.Join(err, r.Close()))
	return text
}

func (p *testLocation) write(name string, text []byte) {
	require.NoError(p, p.Put(p.Context(), name, func(w io.Writer) error { _, err := w.Write(text); return err }))
}

// readSegment terminates on any input.
func FuzzSegment(f *testing.F) {
	var out bytes.Buffer
	s := span{at(1), at(9)}
	w, err := newSegmentWriter(&out, segmentHead{span: s})
	require.NoError(f, err)
	require.NoError(f, errors.Join(w.add([]byte("k"), at(5), []byte("v")), w.add([]byte("k"), at(6), nil), w.close()))
	f.Add(out.Bytes())
	f.Fuzz(func(_ *testing.T, text []byte) {
		_, _ = readSegment(bytes.NewReader(text), link{span: s}, func([]byte, uint64, []byte) error { return nil })
	})
}

// A missing log file fails verification and the restore of the newest state. Gaps that the log or its pruning leave do not.
func TestLogGaps(t *testing.T) {
	for name, c := range map[string]struct {
		full                  []int
		segments              [][2]int
		end                   int // of an empty end marker
		missing, unrestorable bool
		interruptions         int
	}{
		"complete":             {full: []int{10}, segments: [][2]int{{10, 20}, {20, 30}}, end: 30},
		"first is missing":     {full: []int{10}, segments: [][2]int{{20, 30}}, missing: true, unrestorable: true},
		"middle is missing":    {full: []int{10}, segments: [][2]int{{10, 20}, {30, 40}}, missing: true, unrestorable: true},
		"last is missing":      {full: []int{10}, segments: [][2]int{{10, 20}}, end: 30, missing: true, unrestorable: true},
		"missing before full":  {full: []int{10, 35}, segments: [][2]int{{10, 20}, {30, 40}}, missing: true},
		"restarted":            {full: []int{10, 30}, segments: [][2]int{{10, 20}, {30, 40}}, interruptions: 1},
		"log is pruned":        {full: []int{10, 35}, segments: [][2]int{{30, 40}}, interruptions: 1},
		"pruned too far":       {full: []int{10, 25}, segments: [][2]int{{30, 40}}, missing: true, unrestorable: true},
		"older full is pruned": {full: []int{35}, segments: [][2]int{{10, 20}, {30, 40}}},
	} {
		t.Run(name, func(t *testing.T) {
			p := newTestLocation(t)
			for _, second := range c.full {
				p.writeFull(fmt.Sprint(second, "/"), second, "a=1")
			}
			for _, s := range c.segments {
				p.writeSegment(s[0], s[1])
			}
			if c.end != 0 {
				require.NoError(t, writeEndMarker(t.Context(), p, endMarker{link: link{span: span{at(c.end), at(c.end)}}}))
			}
			contents, err := Inspect(t.Context(), p)
			require.NoError(t, err)
			expectGap := func(want bool, err error) {
				if want {
					require.ErrorContains(t, err, "has a gap between")
				} else {
					require.NoError(t, err)
				}
			}
			expectGap(c.missing, contents.Verify(t.Context(), nil))
			_, _, err = p.restore(0)
			expectGap(c.unrestorable, err)
			require.Len(t, contents.Interruptions(), c.interruptions)
			_, _, err = p.restore(at(c.full[0]))
			require.NoError(t, err)
		})
	}
}

func TestVerifyFindsForeignBackupAndLostEnd(t *testing.T) {
	p := newTestLocation(t)
	check := func() error {
		c, err := Inspect(t.Context(), p)
		require.NoError(t, err)
		return c.Verify(t.Context(), nil)
	}
	p.writeFull("", 10, "a=1")
	s := span{at(10), at(20)}
	require.NoError(t, p.Put(t.Context(), segmentName(link{span: s}), func(out io.Writer) error {
		w, err := newSegmentWriter(out, segmentHead{ClusterID: 7, span: s, Marked: true})
		require.NoError(t, err)
		return w.close()
	}))
	require.ErrorContains(t, check(), "log/end.json is missing")
	require.NoError(t, writeEndMarker(t.Context(), p, endMarker{link: link{span: span{at(20), at(20)}}}))
	require.NoError(t, check())
	require.NoError(t, (&Manifest{TS: at(15), ClusterID: 8}).write(t.Context(), objectstore.Below(p.Store, "other/")))
	require.ErrorContains(t, check(), "other/ is a backup of another cluster")
}
