package filescan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// checkedRootsMax bounds the directories whose marker is looked up after a listing. The listing itself shows those of the others.
const checkedRootsMax = 16

// checkExports fails if some files may be a mixture of two partitioned exports, or a part of one. In S3, an export publishes its
// files one by one while its directory has a marker. locked has the directories whose marker was listed.
//
// A listing is not atomic, and its prefix may exclude the marker, so the markers are looked up afterwards. An export that has ended
// in between is detected only if the listing begins with one of the old files, which it has deleted, or if the query reads one.
func checkExports(ctx context.Context, b objectstore.Versioned, files []File, locked map[string]bool) error {
	roots := exportRoots(files)
	for i, root := range roots {
		if !locked[root] && i < checkedRootsMax {
			_, err := b.Stat(ctx, root+objectstore.LockName)
			if locked[root] = err == nil; err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
				return err
			}
		}
		if locked[root] {
			return fmt.Errorf("an export is writing %s%s, or was interrupted and has left %s",
				strings.TrimSuffix(files[0].Path, files[0].Name), root, objectstore.LockName)
		}
	}
	if len(roots) == 0 {
		return nil
	}
	_, err := b.Stat(ctx, files[0].Name)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", files[0].Path, objectstore.ErrChanged)
	}
	return err
}

// exportRoots returns the prefixes of the files that a key=value directory follows, the shortest first.
func exportRoots(files []File) []string {
	roots := make(map[string]bool)
	for i := range files {
		name, at := files[i].Name, 0
		for element := range strings.SplitAfterSeq(name, "/") {
			if strings.HasSuffix(element, "/") && strings.Contains(element, "=") {
				roots[name[:at]] = true
			}
			at += len(element)
		}
	}
	return slices.SortedFunc(maps.Keys(roots), func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
}
