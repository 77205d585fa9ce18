package encryption

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A frame consists of the file's 4-byte marker, a 32-bit field with the plaintext length and the flags, and the encrypted payload.
const (
	frameHeader  = 8
	framePayload = 32 << 10
	lengthMask   = 1<<24 - 1

	// flagSynced means that all data before the frame had been synced when the frame was written.
	flagSynced = 1 << 24
	// flagResumed marks the first frame after the log was reopened. The data before it may be torn.
	flagResumed = 1 << 25
)

// logWriter appends frames to a log.
type logWriter struct {
	vfs.File
	cipher *fileCipher
	at     int64  // file offset of the next frame; 0 until the header is written
	flags  uint32 // flags of the next frame
	out    []byte
	aad    associatedData
}

// writeHeader writes and syncs the header. It must be durable before any frame is written, because a log without a header counts as
// empty.
func (w *logWriter) writeHeader() error {
	if _, err := w.File.WriteAt(w.cipher.header[:], 0); err != nil {
		return err
	}
	if err := w.File.Sync(); err != nil {
		return err
	}
	w.at = headerSize
	return nil
}

// Write implements vfs.File. It does not buffer: all of p has been passed to the operating system when it returns.
func (w *logWriter) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	if w.at == 0 {
		if err := w.writeHeader(); err != nil {
			return 0, err
		}
	}
	out, at, flags := w.out[:0], w.at, w.flags
	for rest := p; len(rest) > 0; {
		piece := rest[:min(len(rest), framePayload)]
		rest = rest[len(piece):]
		lengthAndFlags := uint32(len(piece)) | flags
		flags = 0
		out = append(out, w.cipher.mark[:]...)
		out = binary.BigEndian.AppendUint32(out, lengthAndFlags)
		out = w.cipher.aead.Seal(out, nil, piece, w.aad.set(at, lengthAndFlags))
		at = w.at + int64(len(out))
	}
	w.out = out
	if _, err := w.File.WriteAt(out, w.at); err != nil {
		return 0, err
	}
	w.at, w.flags = at, flags
	return len(p), nil
}

// Sync implements vfs.File.
func (w *logWriter) Sync() error { return w.markSynced(w.File.Sync()) }

// SyncData implements vfs.File.
func (w *logWriter) SyncData() error { return w.markSynced(w.File.SyncData()) }

func (w *logWriter) markSynced(err error) error {
	if err == nil {
		w.flags |= flagSynced
	}
	return err
}

// SyncTo implements vfs.File. It does not convert length to a ciphertext length, which is harmless because SyncTo guarantees no
// durability.
func (w *logWriter) SyncTo(length int64) (fullSync bool, err error) {
	fullSync, err = w.File.SyncTo(length)
	if fullSync {
		return true, w.markSynced(err)
	}
	return false, err
}

// Stat implements vfs.File.
func (w *logWriter) Stat() (vfs.FileInfo, error) {
	info, err := w.File.Stat()
	if err != nil {
		return nil, err
	}
	return fileInfo{info, plainSize(w.at)}, nil
}

// Read implements vfs.File.
func (w *logWriter) Read([]byte) (int, error) { return 0, errWriteOnly }

// ReadAt implements vfs.File.
func (w *logWriter) ReadAt([]byte, int64) (int, error) { return 0, errWriteOnly }

// WriteAt implements vfs.File.
func (w *logWriter) WriteAt([]byte, int64) (int, error) { return 0, errInPlace }

// logReader reads a log sequentially from the start.
type logReader struct {
	readOnly
	cipher *fileCipher
	name   string
	at     int64  // file offset of the next frame
	raw    []byte // buffered ciphertext, starting at that offset
	plain  []byte // decrypted bytes that Read has not returned yet
	buffer []byte
	aad    associatedData
}

// readRaw fills raw with at least n bytes, or fewer at the end of the file.
func (r *logReader) readRaw(n int) error {
	if len(r.raw) >= n {
		return nil
	}
	const atOnce = 4 * framePayload
	buf := make([]byte, max(n, atOnce))
	have := copy(buf, r.raw)
	got, err := r.File.ReadAt(buf[have:], r.at+int64(have))
	r.raw = buf[:have+got]
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// Read implements vfs.File.
func (r *logReader) Read(p []byte) (int, error) {
	for len(r.plain) == 0 {
		if len(p) == 0 {
			return 0, nil
		}
		_, ok, err := r.next()
		if err == nil && !ok {
			err = r.resync()
		}
		if err != nil {
			return 0, err
		}
	}
	n := copy(p, r.plain)
	r.plain = r.plain[n:]
	return n, nil
}

// next decrypts the frame at r.at and advances past it. ok is false if there is no valid frame.
func (r *logReader) next() (flags uint32, ok bool, err error) {
	if err := r.readRaw(frameHeader); err != nil {
		return 0, false, err
	}
	if len(r.raw) < frameHeader || !bytes.HasPrefix(r.raw, r.cipher.mark[:]) {
		return 0, false, nil
	}
	lengthAndFlags := binary.BigEndian.Uint32(r.raw[4:])
	length := lengthAndFlags & lengthMask
	if length == 0 || length > framePayload {
		return 0, false, nil
	}
	end := frameHeader + sealOverhead + int(length)
	if err := r.readRaw(end); err != nil {
		return 0, false, err
	}
	if len(r.raw) < end {
		return 0, false, nil
	}
	plain, err := r.cipher.aead.Open(r.buffer[:0], nil, r.raw[frameHeader:end], r.aad.set(r.at, lengthAndFlags))
	if err != nil {
		return 0, false, nil
	}
	r.buffer, r.plain = plain, plain
	r.at, r.raw = r.at+int64(end), r.raw[end:]
	return lengthAndFlags &^ lengthMask, true, nil
}

// resync scans forward after an invalid frame at r.at. It returns nil if a later process resumed the log, a *DamagedError if a
// later frame shows that the invalid one had been synced, and io.EOF otherwise.
func (r *logReader) resync() error {
	damaged := &DamagedError{File: r.name, Offset: r.at}
	for skip := 0; ; {
		found, err := r.findMark(skip)
		if err != nil {
			return err
		}
		if !found {
			return io.EOF
		}
		flags, ok, err := r.next()
		switch {
		case err != nil:
			return err
		case !ok:
			skip = 1 // the marker belongs to a corrupt frame, or is a chance match
			continue
		case flags&flagResumed != 0:
			return nil
		case flags&flagSynced != 0:
			return damaged
		}
		r.plain, skip = nil, 0 // neither this frame nor the gap before it is known to have been synced
	}
}

// findMark advances to the next frame marker that is at least skip bytes ahead.
func (r *logReader) findMark(skip int) (bool, error) {
	for {
		if err := r.readRaw(skip + len(r.cipher.mark)); err != nil {
			return false, err
		}
		if len(r.raw) < skip+len(r.cipher.mark) {
			return false, nil
		}
		if i := bytes.Index(r.raw[skip:], r.cipher.mark[:]); i >= 0 {
			r.at, r.raw = r.at+int64(skip+i), r.raw[skip+i:]
			return true, nil
		}
		passed := len(r.raw) - len(r.cipher.mark) + 1
		r.at, r.raw, skip = r.at+int64(passed), r.raw[passed:], 0
	}
}

// ReadAt implements vfs.File.
func (r *logReader) ReadAt([]byte, int64) (int, error) { return 0, errSequential }

// Prefetch implements vfs.File.
func (r *logReader) Prefetch(int64, int64) error { return nil }

// Stat implements vfs.File. The size is an estimate.
func (r *logReader) Stat() (vfs.FileInfo, error) {
	info, err := r.File.Stat()
	if err != nil {
		return nil, err
	}
	return fileInfo{info, plainSize(info.Size())}, nil
}
