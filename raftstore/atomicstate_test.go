package raftstore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

var (
	samplePart  = partHeader{coordinator: true, links: []link{{2, 6, 300}, {1 << 40, 7, 1}}}
	sampleState = atomicState{lastPart: 9, recorded: 4, aborted: indexRange{10, 14}, partners: []partner{{2, 300}, {5, 1}}}
)

func samplePartBody() []byte {
	mods := []storage.Modify{{Op: storage.OpPut, CF: storage.CFWrite, Key: []byte("k"), Value: []byte("v")}}
	return asPart(encodeWrite(kindWrite, mods, 1, writeBytes(mods)), samplePart)[headerBytes:]
}

// The state of atomic writes survives in applied records and in the marks of snapshots.
func TestAtomicStateEncoding(t *testing.T) {
	at := applied{index: 20, term: 7, atomic: sampleState.encode()}
	stored, err := decodeApplied(encodeApplied(nil, at))
	require.NoError(t, err)
	state, err := decodeAtomicState(stored.atomic)
	require.NoError(t, err)
	require.Equal(t, sampleState, state)

	raw, err := mark{state: markApplying, receipt: 1, at: at, region: testRegion()}.encode()
	require.NoError(t, err)
	m, err := decodeMark(raw)
	require.NoError(t, err)
	require.Equal(t, at, m.at)
	require.Equal(t, testRegion().String(), m.region.String())

	settled := atomicState{lastPart: 9, recorded: 9}
	require.Empty(t, settled.encode(), "a region without open writes keeps the format of earlier releases")
}

func TestPartEncoding(t *testing.T) {
	var h partHeader
	require.NoError(t, h.decode(samplePartBody()))
	require.Equal(t, samplePart, h)
	changes, _, err := splitPartBody(samplePartBody())
	require.NoError(t, err)
	m, rest, err := nextModify(changes)
	require.NoError(t, err)
	require.Equal(t, "v", string(m.Value))
	require.Empty(t, rest)
}

// A replica advances by the least hint even while greater ones keep arriving ahead of its log.
func TestResolvedIndexWaitsForItsEntry(t *testing.T) {
	r := resolver{handed: 10}
	r.learnResolved(12)
	r.learnResolved(20)
	require.Zero(t, r.known)
	r.handed = 15
	r.learnResolved(25)
	require.EqualValues(t, 12, r.known)
	r.handed = 25
	r.promoteHints()
	require.EqualValues(t, 25, r.known)
	require.Zero(t, r.hints)
}

// Whatever decodes has an encoding that decodes alike.
func FuzzAtomicFormats(f *testing.F) {
	f.Add(samplePartBody())
	f.Add([]byte(sampleState.encode()))
	f.Fuzz(func(t *testing.T, data []byte) {
		if h := (partHeader{}); h.decode(data) == nil {
			var again partHeader
			require.NoError(t, again.decode(asPart(make([]byte, headerBytes), h)[headerBytes:]))
			require.Equal(t, h, again)
		}
		if d, err := decodeDecision(data); err == nil {
			again, err := decodeDecision(d.encode(1)[headerBytes:])
			require.NoError(t, err)
			require.Equal(t, d, again)
		}
		if s, err := decodeAtomicState(string(data)); err == nil {
			again, err := decodeAtomicState(s.encode())
			require.NoError(t, err)
			require.Equal(t, s.encode(), again.encode())
		}
	})
}
