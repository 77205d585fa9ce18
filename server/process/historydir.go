package process

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// historyDir implements history.Dir with the encryption of the data directory.
type historyDir struct {
	data  *dataDir
	path  string
	files vfs.FS
}

func (d *dataDir) history() historyDir {
	h := historyDir{d, filepath.Join(d.path, "history"), vfs.Default}
	if d.keys != nil {
		h.files = d.keys.Files()
	}
	return h
}

func (h historyDir) List() (map[string]int64, error) {
	names, err := h.files.List(h.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	sizes := make(map[string]int64)
	for _, name := range names {
		path := filepath.Join(h.path, name)
		err = errors.Join(err, h.convert(path))
		info, statErr := h.files.Stat(path)
		if err = errors.Join(err, statErr); statErr == nil {
			sizes[name] = info.Size()
		}
	}
	return sizes, err
}

// convert encrypts or decrypts a file from before encryption was enabled or disabled.
func (h historyDir) convert(path string) error {
	if h.data.keys == nil {
		return nil
	}
	files := h.data.keys.Files()
	if stale, err := files.Stale(path); err != nil || !stale {
		return err
	}
	return files.Rewrite(path, func(int) error { return nil })
}

func (h historyDir) Append(name string) (io.WriteCloser, error) {
	if err := os.Mkdir(h.path, 0o750); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	path := filepath.Join(h.path, name)
	if h.data.keys == nil {
		return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o640)
	}
	f, _, err := h.data.keys.Files().Append(path)
	return f, err
}

func (h historyDir) Read(name string) ([]byte, error) {
	f, err := h.files.Open(filepath.Join(h.path, name))
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(f)
	return data, errors.Join(err, f.Close())
}

func (h historyDir) Remove(name string) error { return h.files.Remove(filepath.Join(h.path, name)) }
