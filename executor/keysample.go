package executor

import "sync"

// keySample estimates the number of distinct keys from those whose hashes have some zero bits. Several workers may call add at a
// time.
type keySample struct {
	mu     sync.Mutex
	hashes map[uint64]struct{}
	rows   int // with these hashes
}

// keySampleStep is the inverse of the fraction of keys in a keySample.
const keySampleStep = 256

// add returns the estimated numbers of rows and of distinct keys so far.
func (s *keySample) add(hashes []uint64) (rows, groups int) {
	chosen := make([]uint64, 0, 32)
	for _, h := range hashes {
		if h>>40%keySampleStep == 0 {
			chosen = append(chosen, h)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.rows += len(chosen); s.hashes == nil {
		s.hashes = map[uint64]struct{}{}
	}
	for _, h := range chosen {
		s.hashes[h] = struct{}{}
	}
	return s.rows * keySampleStep, s.groups()
}

func (s *keySample) groups() int { return len(s.hashes) * keySampleStep }

// repeats estimates the number of rows that repeat an earlier key.
func (s *keySample) repeats() int { return s.rows*keySampleStep - s.groups() }
