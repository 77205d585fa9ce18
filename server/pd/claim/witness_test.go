package claim

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

// disk is a store's directory. Assignment copies it.
type disk struct{ stamp []byte }

func (d *disk) Stamp() ([]byte, error)        { return d.stamp, nil }
func (d *disk) SetStamp(b []byte) error       { d.stamp = b; return nil }
func (d *disk) Inventory() (uint64, []uint64) { return 0, nil }

type process struct {
	*Witness
	disk    disk
	reports []uint64
}

func start(t testing.TB, id, run uint64, d disk, known Knowledge, acceptOld bool) *process {
	p := &process{disk: d}
	dir, err := Open(&p.disk)
	require.NoError(t, err)
	require.NoError(t, dir.Begin(run, acceptOld))
	p.Witness = NewWitness(id, known, func(store uint64) { p.reports = append(p.reports, store) })
	p.Bind(dir)
	return p
}

// restart starts a process on d with what p knows, as a file would have it.
func (p *process) restart(t *testing.T, run uint64, d disk) *process {
	text, err := json.Marshal(p.Knowledge())
	require.NoError(t, err)
	var known Knowledge
	require.NoError(t, json.Unmarshal(text, &known))
	return start(t, p.self, run, d, known, false)
}

// send delivers a message and all responses. It reports whether the message was admitted.
func (p *process) send(to *process) bool {
	admit, respond := to.Admit(p.self, p.Header(to.self))
	if respond {
		to.send(p)
	}
	return admit
}

func (p *process) hearOf(other *process) {
	p.Learn(Peers{Stamps: map[uint64]Stamp{other.self: other.directory.Claim().Stamp}})
}

// acquainted returns two stores, and a copy of the first one's directory that the second knows to be older.
func acquainted(t *testing.T) (a, b *process, old disk) {
	a, b = start(t, 1, 10, disk{}, Knowledge{}, false), start(t, 2, 11, disk{}, Knowledge{}, false)
	old = a.disk
	require.NoError(t, a.directory.Advance(0, 0))
	require.True(t, a.send(b))
	require.True(t, b.send(a))
	return a, b, old
}

// An older copy is exposed, however often either store restarts and whatever the placement driver says in between.
func TestWitnessExposesOlderCopy(t *testing.T) {
	for restarts := range uint64(3) {
		a, b, old := acquainted(t)
		a = a.restart(t, 20, old)
		for i := range restarts {
			b.hearOf(a)
			a, b = a.restart(t, 30+i, a.disk), b.restart(t, 40+i, b.disk)
		}
		require.False(t, a.send(b))
		require.Equal(t, []uint64{1}, b.reports)
		require.Equal(t, uint64(2), a.ExposedBy())
		require.False(t, b.send(a))

		a = a.restart(t, 50, a.disk)
		require.False(t, a.send(b), "a restart does not help")
		a = start(t, 1, 60, old, Knowledge{}, true)
		require.True(t, a.send(b), "the operator has accepted the copy")
	}
}

func TestWitnessAdmitsRestart(t *testing.T) {
	a, b, _ := acquainted(t)
	delayed := a.Header(2)
	a = a.restart(t, 20, a.disk)
	b.hearOf(a)
	require.Equal(t, []uint64{1}, b.Unchecked())
	b.send(a)
	require.Empty(t, b.Unchecked())
	require.True(t, a.send(b))
	require.True(t, b.send(a))
	h, _ := decodeHeader(a.Header(2))
	require.Empty(t, h.history, "it is sent only until it has been checked")

	admit, _ := b.Admit(1, delayed)
	require.False(t, admit, "from the former process")
	admit, _ = b.Admit(1, nil)
	require.True(t, admit, "from an earlier release")
	require.Empty(t, append(a.reports, b.reports...))
}

func FuzzHeader(f *testing.F) {
	f.Add(start(f, 1, 10, disk{}, Knowledge{}, false).Header(2))
	f.Add([]byte{0x80})
	f.Fuzz(func(t *testing.T, raw []byte) {
		if h, ok := decodeHeader(raw); ok {
			again, ok := decodeHeader(h.encode())
			require.True(t, ok)
			require.Equal(t, h, again)
		}
	})
}
