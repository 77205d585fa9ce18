package main

import (
	"fmt"
	"os"
	"path/filepath"
)

// workDirMark is the file that marks a directory as the benchmark's.
const workDirMark = "SCREE-BENCH"

// claimDir makes sure that dir is the benchmark's own, because a run deletes files there and drops databases of the servers in it.
func claimDir(dir string) error {
	mark := filepath.Join(dir, workDirMark)
	if _, err := os.Stat(mark); err == nil {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if len(entries) > 0 {
		return fmt.Errorf("-dir: %s has %s, and is not marked as the benchmark's: choose an empty directory", dir, entries[0].Name())
	}
	return os.WriteFile(mark, nil, 0o644)
}
