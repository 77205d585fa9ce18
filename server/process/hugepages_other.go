//go:build !linux || !(amd64 || arm64)

package process

// hugePages are not asked for on this platform.
type hugePages struct{}

func newHugePages(int64) *hugePages { return nil }

func (*hugePages) use(bool) {}
