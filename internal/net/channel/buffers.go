package channel

import (
	"math/bits"
	"sync"

	"google.golang.org/grpc/mem"
)

// bufferPool recycles the buffers of messages in size classes that are powers of two. It does not clear them, because the codec
// overwrites all that it uses. gRPC's default pool clears a whole megabyte for each message above 32 KiB, which takes longer than
// to send it.
type bufferPool struct{ classes [maxBufferClass + 1]sync.Pool }

var _ mem.BufferPool = (*bufferPool)(nil)

// maxBufferClass is the logarithm of the largest buffer that is recycled.
const maxBufferClass = 24

var buffers = new(bufferPool)

// Get implements mem.BufferPool.
func (p *bufferPool) Get(length int) *[]byte {
	class := bits.Len(uint(max(length, 1) - 1))
	if class > maxBufferClass {
		b := make([]byte, length)
		return &b
	}
	if b, ok := p.classes[class].Get().(*[]byte); ok {
		*b = (*b)[:length]
		return b
	}
	b := make([]byte, length, 1<<class)
	return &b
}

// Put implements mem.BufferPool.
func (p *bufferPool) Put(b *[]byte) {
	if class := bits.Len(uint(cap(*b))) - 1; class >= 0 && class <= maxBufferClass {
		p.classes[class].Put(b)
	}
}
