package encryption

import (
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Errors of the operations that encrypted files do not support. Scree needs none of them.
var (
	errWriteOnly  = errors.New("encrypted file is being written and cannot be read")
	errReadOnly   = errors.New("encrypted file is open read-only")
	errInPlace    = errors.New("encrypted files cannot be changed in place")
	errSequential = errors.New("encrypted logs can only be read sequentially")
)

// fileInfo reports the plaintext size of a file.
type fileInfo struct {
	vfs.FileInfo
	size int64
}

// Size implements os.FileInfo.
func (i fileInfo) Size() int64 { return i.size }

// readOnly wraps a file and rejects writes.
type readOnly struct{ vfs.File }

// Write implements vfs.File.
func (readOnly) Write([]byte) (int, error) { return 0, errReadOnly }

// WriteAt implements vfs.File.
func (readOnly) WriteAt([]byte, int64) (int, error) { return 0, errReadOnly }

// emptyFile is an encrypted file that has no contents and no valid header.
type emptyFile struct{ readOnly }

// Read implements vfs.File.
func (emptyFile) Read([]byte) (int, error) { return 0, io.EOF }

// ReadAt implements vfs.File.
func (emptyFile) ReadAt([]byte, int64) (int, error) { return 0, io.EOF }

// Stat implements vfs.File.
func (f emptyFile) Stat() (vfs.FileInfo, error) {
	info, err := f.File.Stat()
	if err != nil {
		return nil, err
	}
	return fileInfo{info, 0}, nil
}

// create returns a writer for a new file, with a key derived from the current data key.
func (k *Keyring) create(f vfs.File, l layout) (vfs.File, error) {
	c, err := newFileCipher(k.currentKey(), l)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	if l == layoutLog {
		return &logWriter{File: f, cipher: c}, nil
	}
	return newBlockWriter(f, c), nil
}

// open returns a reader for an encrypted file. It closes f on error.
func (k *Keyring) open(f vfs.File, name string) (vfs.File, error) {
	opened, err := k.openFile(f, name)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return opened, nil
}

func (k *Keyring) openFile(f vfs.File, name string) (vfs.File, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	c, l, err := k.readHeader(f, name, info.Size())
	switch {
	case err != nil:
		return nil, err
	case c == nil:
		return emptyFile{readOnly{f}}, nil
	case l == layoutLog:
		return &logReader{readOnly: readOnly{f}, cipher: c, name: name, at: headerSize}, nil
	}
	return &blockReader{readOnly: readOnly{f}, cipher: c, name: name, size: plainSize(info.Size())}, nil
}

// readHeader returns the cipher and layout of a file. The cipher is nil if the file has no contents. A crash can tear a header only
// while nothing follows it, so an invalid header before more data is corruption.
func (k *Keyring) readHeader(f vfs.File, name string, size int64) (*fileCipher, layout, error) {
	if size < headerSize {
		return nil, 0, nil
	}
	var header [headerSize]byte
	if _, err := f.ReadAt(header[:], 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, 0, err
	}
	if id, ok := headerKey(header[:]); ok {
		key, err := k.key(id, name)
		if err != nil {
			return nil, 0, err
		}
		if c, l, ok, err := openFileCipher(key, header[:]); ok || err != nil {
			return c, l, err
		}
	}
	if size == headerSize {
		return nil, 0, nil
	}
	return nil, 0, &DamagedError{File: name}
}
