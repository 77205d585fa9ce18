//go:build !linux || !(amd64 || arm64)

package process

// hugePages is a no-op on this platform.
type hugePages struct{}

func newHugePages(int64) *hugePages { return nil }

func (*hugePages) use(bool) {}
