package pairsort

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/simd"
)

// A spilled run has the pairs in key order, in the encoding of run.data. No pair crosses frames.

// framesPerRun is the approximate number of frames in a spill file. A run needs the memory of one while it is read back, so the
// memory of a merge does not depend on the size of the runs.
const framesPerRun = 128

// prefetchedPairs is the number of pairs whose cache misses overlap while a run is written.
const prefetchedPairs = 32

// spill writes the sorted run to a file.
func (r *run) spill(dir *spill.Dir) (err error) {
	w, frameBytes := dir.NewWriter(nil), len(r.data)/framesPerRun
	frame, left := make([]byte, 0, frameBytes+frameBytes/8), len(r.refs)
	var offsets [prefetchedPairs]uint32
	for refs := range slices.Chunk(r.refs, prefetchedPairs) {
		for i, at := range refs {
			offsets[i] = at.at
		}
		simd.Prefetch(r.data, offsets[:len(refs)])
		for _, at := range refs {
			data := r.data[at.at:]
			_, _, _, rest := cutPair(data)
			frame = append(frame, data[:len(data)-len(rest)]...)
			if left--; len(frame) < frameBytes && left > 0 {
				continue
			}
			if err := w.WriteBytes(frame); err != nil {
				return errors.Join(err, w.Abort())
			}
			frame = frame[:0]
		}
	}
	r.file, err = w.Finish()
	return err
}

// cutPair decodes the first pair of data. It trusts the encoding, which is in memory or has passed a checksum.
func cutPair(data []byte) (key, value []byte, unique bool, rest []byte) {
	n, size := binary.Uvarint(data)
	key, data = data[size:][:n:n], data[size:][n:]
	n, size = binary.Uvarint(data)
	return key, data[size:][: n>>1 : n>>1], n&1 != 0, data[size:][n>>1:]
}
