package engine

import "github.com/cockroachdb/pebble/v2/vfs"

// pacedFS calls Options.Pace before each write of a flush or a compaction. Pebble compares file systems, so it is used by pointer.
type pacedFS struct {
	vfs.FS
	pace func()
}

// Create implements vfs.FS.
func (fs *pacedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, category)
	if err != nil || fs.pace == nil || category != compactionWrites && category != "pebble-memtable-flush" {
		return f, err
	}
	return pacedFile{f, fs.pace}, nil
}

// Unwrap implements vfs.FS.
func (fs *pacedFS) Unwrap() vfs.FS { return fs.FS }

type pacedFile struct {
	vfs.File
	pace func()
}

// Write implements vfs.File.
func (f pacedFile) Write(p []byte) (int, error) {
	f.pace()
	return f.File.Write(p)
}
