package claim

import "slices"

// Start is the step of a store's directory from its last stamp to the first one of a new process.
type Start struct {
	From Stamp  `json:"from"`
	Run  uint64 `json:"run"`
}

// History lists the latest starts of a directory, oldest first. It is cleared when the operator accepts an older copy.
type History []Start

// keptStarts is the greatest length of a History.
const keptStarts = 32

// With returns a copy of h that ends with s.
func (h History) With(s Start) History {
	return slices.Concat(h[max(0, len(h)+1-keptStarts):], History{s})
}

// Skips reports whether a process has started on a directory that lacked an earlier stamp of its store.
func (h History) Skips(seen Stamp) bool {
	return slices.ContainsFunc(h, func(s Start) bool { return s.From.Before(seen) && seen.Run < s.Run })
}
