package admission

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// completeFile is the file in a store's directory with a timestamp up to which all its replicas have every commit. An unsafe
// recovery needs it if the store has restarted since it last heard of a leader. Earlier releases ignore it, and it stays true while
// they run.
const completeFile = "COMPLETE"

// LoadComplete returns the timestamp that SaveComplete has written to a store's directory, or 0 if there is none.
func LoadComplete(fs vfs.FS, dir string) (uint64, error) {
	path := fs.PathJoin(dir, completeFile)
	text, err := readFile(fs, path)
	if errors.Is(err, os.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	ts, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s is damaged: %w", path, err)
	}
	return ts, nil
}

// SaveComplete durably records a timestamp up to which all replicas of a store have every commit.
func SaveComplete(fs vfs.FS, dir string, ts uint64) error {
	return replaceFile(fs, fs.PathJoin(dir, completeFile), fmt.Appendln(nil, ts))
}
