package transaction

import (
	"errors"
	"io"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/storage/kvclient"
)

// NewSpillSpace lets transactions spill to the directory that queries use. The indexes of their files are charged to memory.
func NewSpillSpace(dir *spill.Dir, memory *executor.Memory) kvclient.SpillSpace {
	return spillSpace{memory, dir}
}

type spillSpace struct {
	*executor.Memory
	dir *spill.Dir
}

// Create implements kvclient.SpillSpace.
func (s spillSpace) Create() (kvclient.SpillFile, io.WriteCloser, error) {
	f, w, err := s.dir.Create()
	if err != nil {
		return nil, nil, err
	}
	return spillFile{f}, w, nil
}

type spillFile struct{ *spill.File }

// Open implements kvclient.SpillFile.
func (f spillFile) Open() (kvclient.SpillReader, error) {
	r, err := f.File.Open()
	if err != nil {
		return nil, err
	}
	if at, ok := r.(kvclient.SpillReader); ok {
		return at, nil
	}
	return nil, errors.Join(errors.New("temporary files cannot be read at an offset"), r.Close())
}
