package console

import (
	"io"

	"github.com/scree-db/scree/internal/charge"
)

// bodyCopies are the JSON decoder's buffer, its old one, and the decoded values.
const bodyCopies = 4

// chargedBody is the body of a request that is decoded in memory. It charges for the bytes that have arrived.
type chargedBody struct {
	io.ReadCloser
	held charge.Held
	read int
}

// Read implements io.Reader.
func (b *chargedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.read += n
	if refusal := b.held.Cover(bodyCopies * b.read); refusal != nil {
		return 0, refusal
	}
	return n, err
}
