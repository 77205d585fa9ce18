package encryption

import (
	"errors"
	"io"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A block is the size of a page. Larger blocks are not much faster, and a read decrypts more unneeded bytes at both ends.
const (
	blockSize    = 4096
	blockPayload = blockSize - sealOverhead
	// chunkBlocks is the maximum number of blocks in one read or write.
	chunkBlocks = 64
)

// blockStart returns the file offset of the block that contains the given plaintext offset.
func blockStart(offset int64) int64 { return headerSize + offset/blockPayload*blockSize }

// plainSize returns the plaintext size of a file of the given size on disk. It is exact for the block layout and an estimate for
// logs.
func plainSize(size int64) int64 {
	if size <= headerSize {
		return 0
	}
	size -= headerSize
	return size/blockSize*blockPayload + max(size%blockSize-sealOverhead, 0)
}

// blockWriter writes a file in the block layout. It writes to the underlying file only with WriteAt.
type blockWriter struct {
	vfs.File
	cipher  *fileCipher
	started bool   // the header has been written
	at      int64  // file offset of the block in tail
	tail    []byte // plaintext of the last, partial block
	dirty   bool   // tail has not been written to the file yet
	out     []byte
	aad     associatedData
}

func newBlockWriter(f vfs.File, c *fileCipher) *blockWriter {
	return &blockWriter{File: f, cipher: c, at: headerSize, tail: make([]byte, 0, blockPayload)}
}

// Write implements vfs.File. Full blocks are written immediately, and the rest by the next Write, Sync or Close.
func (w *blockWriter) Write(p []byte) (n int, err error) {
	for len(w.tail)+len(p)-n >= blockPayload {
		taken, err := w.writeBlocks(p[n:])
		if err != nil {
			return n, err
		}
		n += taken
	}
	if n < len(p) {
		w.tail = append(w.tail, p[n:]...)
		w.dirty = true
	}
	return len(p), nil
}

// writeBlocks writes full blocks from tail and p, and returns the number of bytes that it consumed from p.
func (w *blockWriter) writeBlocks(p []byte) (consumed int, err error) {
	out, at := w.out[:0], w.at
	for range chunkBlocks {
		plain := p[consumed:]
		if at == w.at && len(w.tail) > 0 {
			consumed = blockPayload - len(w.tail)
			plain = append(w.tail, p[:consumed]...)
		} else if len(plain) < blockPayload {
			break
		} else {
			consumed += blockPayload
		}
		out = w.cipher.aead.Seal(out, nil, plain[:blockPayload], w.aad.set(at, 0))
		at += blockSize
	}
	w.out = out
	if err := w.writeCiphertext(out, w.at); err != nil {
		return 0, err
	}
	w.at, w.tail, w.dirty = at, w.tail[:0], false
	return consumed, nil
}

// writeCiphertext writes out at a file offset. The first call also writes the header.
func (w *blockWriter) writeCiphertext(out []byte, at int64) error {
	if !w.started {
		if _, err := w.File.WriteAt(w.cipher.header[:], 0); err != nil {
			return err
		}
		w.started = true
	}
	_, err := w.File.WriteAt(out, at)
	return err
}

func (w *blockWriter) flush() error {
	if !w.dirty {
		return nil
	}
	w.out = w.cipher.aead.Seal(w.out[:0], nil, w.tail, w.aad.set(w.at, 0))
	if err := w.writeCiphertext(w.out, w.at); err != nil {
		return err
	}
	w.dirty = false
	return nil
}

// Sync implements vfs.File.
func (w *blockWriter) Sync() error {
	if err := w.flush(); err != nil {
		return err
	}
	return w.File.Sync()
}

// SyncData implements vfs.File.
func (w *blockWriter) SyncData() error {
	if err := w.flush(); err != nil {
		return err
	}
	return w.File.SyncData()
}

// SyncTo implements vfs.File. It never syncs the partial last block.
func (w *blockWriter) SyncTo(length int64) (fullSync bool, err error) {
	_, err = w.File.SyncTo(min(blockStart(length), w.at))
	return false, err
}

// Preallocate implements vfs.File.
func (w *blockWriter) Preallocate(offset, length int64) error {
	from := blockStart(offset)
	return w.File.Preallocate(from, blockStart(offset+length)+blockSize-from)
}

// Close implements vfs.File.
func (w *blockWriter) Close() error { return errors.Join(w.flush(), w.File.Close()) }

// Stat implements vfs.File.
func (w *blockWriter) Stat() (vfs.FileInfo, error) {
	info, err := w.File.Stat()
	if err != nil {
		return nil, err
	}
	return fileInfo{info, (w.at-headerSize)/blockSize*blockPayload + int64(len(w.tail))}, nil
}

// Read implements vfs.File.
func (w *blockWriter) Read([]byte) (int, error) { return 0, errWriteOnly }

// ReadAt implements vfs.File.
func (w *blockWriter) ReadAt([]byte, int64) (int, error) { return 0, errWriteOnly }

// WriteAt implements vfs.File.
func (w *blockWriter) WriteAt([]byte, int64) (int, error) { return 0, errInPlace }

// blockReader reads a file in the block layout. ReadAt is safe for concurrent use; Read is not.
type blockReader struct {
	readOnly
	cipher *fileCipher
	name   string
	size   int64 // plaintext size
	at     int64 // plaintext offset of the next Read
	ahead  []byte
}

// readBuffer is the scratch memory of one ReadAt call.
type readBuffer struct {
	aad   associatedData
	raw   []byte
	plain [blockPayload]byte
}

var readBuffers = sync.Pool{New: func() any { return new(readBuffer) }}

// ReadAt implements vfs.File.
func (r *blockReader) ReadAt(p []byte, offset int64) (n int, err error) {
	buf := readBuffers.Get().(*readBuffer)
	defer readBuffers.Put(buf)
	for n < len(p) && offset+int64(n) < r.size {
		read, err := r.readChunk(buf, p[n:], offset+int64(n))
		n += read
		if err != nil {
			return n, err
		}
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// readChunk reads up to chunkBlocks blocks.
func (r *blockReader) readChunk(buf *readBuffer, p []byte, offset int64) (n int, err error) {
	from := blockStart(offset)
	end := min(offset+int64(len(p)), r.size)
	blocks := min((end-1)/blockPayload-offset/blockPayload+1, chunkBlocks)
	if need := int(blocks * blockSize); cap(buf.raw) < need {
		buf.raw = make([]byte, need)
	}
	raw, err := buf.raw[:blocks*blockSize], error(nil)
	got, err := r.File.ReadAt(raw, from)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	raw = raw[:got]
	for ; len(raw) > 0 && n < len(p); from += blockSize {
		block := raw[:min(len(raw), blockSize)]
		raw = raw[len(block):]
		skip := (offset + int64(n)) % blockPayload
		aad := buf.aad.set(from, 0)
		if plain := len(block) - sealOverhead; skip == 0 && plain > 0 && plain <= len(p)-n {
			if _, err := r.cipher.aead.Open(p[n:n:n+plain], nil, block, aad); err != nil {
				return n, &DamagedError{File: r.name, Offset: from}
			}
			n += plain
			continue
		}
		plain, err := r.cipher.aead.Open(buf.plain[:0], nil, block, aad)
		if err != nil || int64(len(plain)) <= skip {
			return n, &DamagedError{File: r.name, Offset: from}
		}
		n += copy(p[n:], plain[skip:])
	}
	if n == 0 {
		return 0, &DamagedError{File: r.name, Offset: from} // the file has been truncated
	}
	return n, nil
}

// readAheadBytes is the number of bytes that Read decrypts at once to serve small reads.
const readAheadBytes = 8 * blockPayload

// Read implements vfs.File.
func (r *blockReader) Read(p []byte) (n int, err error) {
	if len(r.ahead) == 0 && len(p) < readAheadBytes {
		buf := make([]byte, readAheadBytes)
		got, err := r.ReadAt(buf, r.at)
		if got == 0 && len(p) > 0 {
			return 0, err
		}
		r.ahead = buf[:got]
	}
	if len(r.ahead) > 0 {
		n = copy(p, r.ahead)
		r.ahead = r.ahead[n:]
	} else if n, err = r.ReadAt(p, r.at); n > 0 {
		err = nil
	}
	r.at += int64(n)
	return n, err
}

// Prefetch implements vfs.File.
func (r *blockReader) Prefetch(offset, length int64) error {
	from := blockStart(offset)
	return r.File.Prefetch(from, blockStart(offset+length)+blockSize-from)
}

// Stat implements vfs.File.
func (r *blockReader) Stat() (vfs.FileInfo, error) {
	info, err := r.File.Stat()
	if err != nil {
		return nil, err
	}
	return fileInfo{info, r.size}, nil
}
