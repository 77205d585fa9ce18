package admission

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/server/pd/claim"
)

// peersEvery is how often the file is written for stamps of the same processes.
const peersEvery = 2 * time.Second

// peersFile is the file PEERS in a store's directory, with the stamps and removals of all stores.
type peersFile struct {
	fs      vfs.FS
	path    string
	saved   claim.Knowledge
	savedAt time.Time
}

func loadPeersFile(fs vfs.FS, dir string) (*peersFile, error) {
	f := &peersFile{fs: fs, path: fs.PathJoin(dir, "PEERS")}
	text, err := readFile(fs, f.path)
	if errors.Is(err, os.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &f.saved); err != nil {
		return nil, fmt.Errorf("%s is damaged; delete it: %w", f.path, err)
	}
	return f, nil
}

// update writes the file: at once for new processes and removals, and otherwise every peersEvery.
func (f *peersFile) update(known claim.Knowledge, now time.Time) error {
	same := known.SameRuns(f.saved.Peers) && len(known.Unchecked) == len(f.saved.Unchecked)
	if same && (now.Sub(f.savedAt) < peersEvery || maps.Equal(known.Stamps, f.saved.Stamps)) {
		return nil
	}
	text, err := json.Marshal(known)
	if err != nil {
		return err
	}
	if err := replaceFile(f.fs, f.path, append(text, '\n')); err != nil {
		return err
	}
	f.saved, f.savedAt = known, now
	return nil
}
