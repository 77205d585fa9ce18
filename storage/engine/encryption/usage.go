package encryption

import (
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Extent counts files and their bytes on disk.
type Extent struct {
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
}

func (e *Extent) add(bytes int64) {
	e.Files++
	e.Bytes += bytes
}

// Usage counts the encrypted and the plaintext files of a directory. Empty files are not counted.
type Usage struct {
	Encrypted Extent `json:"encrypted"`
	Plain     Extent `json:"plain"`
}

// Add adds other to u.
func (u *Usage) Add(other Usage) {
	u.Encrypted.Files += other.Encrypted.Files
	u.Encrypted.Bytes += other.Encrypted.Bytes
	u.Plain.Files += other.Plain.Files
	u.Plain.Bytes += other.Plain.Bytes
}

// Survey returns the usage of a directory and its subdirectories. It needs no key, and tolerates files that are created or removed
// meanwhile.
func Survey(fs vfs.FS, dir string) (Usage, error) { return measureUsage(fs, dir, true) }

// SurveyFiles is like Survey, but skips subdirectories.
func SurveyFiles(fs vfs.FS, dir string) (Usage, error) { return measureUsage(fs, dir, false) }

func measureUsage(fs vfs.FS, dir string, recursive bool) (u Usage, err error) {
	names, err := fs.List(dir)
	if err != nil && !isNotExist(err) {
		return u, fmt.Errorf("list %s: %w", dir, err)
	}
	for _, name := range names {
		path := fs.PathJoin(dir, name)
		info, err := fs.Stat(path)
		switch {
		case isNotExist(err):
		case err != nil:
			return u, fmt.Errorf("stat %s: %w", path, err)
		case info.IsDir() && recursive:
			more, err := measureUsage(fs, path, true)
			if err != nil {
				return u, err
			}
			u.Add(more)
		case info.IsDir() || info.Size() == 0:
		case strings.HasSuffix(name, Suffix):
			u.Encrypted.add(info.Size())
		default:
			u.Plain.add(info.Size())
		}
	}
	return u, nil
}
