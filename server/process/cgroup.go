package process

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// memoryHigh returns the lowest memory.high of the process's cgroup v2 and of its visible ancestors, or memlimit.ErrNoLimit. The
// kernel throttles a process above that limit, which systemd calls MemoryHigh. root is the root of the file system.
func memoryHigh(root fs.FS) (uint64, error) {
	dirs, err := cgroupDirs(root)
	if err != nil {
		return 0, err
	}
	least := uint64(math.MaxUint64)
	for _, dir := range dirs {
		name := path.Join(dir, "memory.high")
		text, err := readOptional(root, name)
		if err != nil {
			return 0, err
		}
		if text == "" || text == "max" { // the root cgroup, and one without the memory controller, lack the file
			continue
		}
		limit, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return 0, fmt.Errorf("/%s: %w", name, err)
		}
		least = min(least, limit)
	}
	if least == math.MaxUint64 {
		return 0, memlimit.ErrNoLimit
	}
	return least, nil
}

// mountEscapes decodes the paths in mountinfo.
var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// cgroupDirs returns the directories of the process's cgroup v2 and of its ancestors, in all mounts that contain it. They are
// relative to root.
func cgroupDirs(root fs.FS) ([]string, error) {
	groups, err := readOptional(root, "proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	_, group, found := strings.Cut("\n"+groups, "\n0::")
	group, _, _ = strings.Cut(group, "\n")
	if !found || slices.Contains(strings.Split(group, "/"), "..") { // ".." leads outside of the cgroup namespace
		return nil, nil
	}
	mounts, err := readOptional(root, "proc/self/mountinfo")
	if err != nil {
		return nil, err
	}
	var dirs []string
	for line := range strings.Lines(mounts) {
		mount, _, isCgroup := strings.Cut(line, " - cgroup2 ")
		fields := strings.Fields(mount) // ID, parent, device, mounted cgroup, mount point, options
		if !isCgroup || len(fields) < 5 {
			continue
		}
		below, contains := strings.CutPrefix(group+"/", strings.TrimSuffix(mountEscapes.Replace(fields[3]), "/")+"/")
		if !contains {
			continue
		}
		dir := path.Join(".", mountEscapes.Replace(fields[4]))
		dirs = append(dirs, dir)
		for name := range strings.FieldsFuncSeq(below, func(r rune) bool { return r == '/' }) {
			dir = path.Join(dir, name)
			dirs = append(dirs, dir)
		}
	}
	return dirs, nil
}

// readOptional returns the text of a file without surrounding white space, or "" if the file does not exist.
func readOptional(root fs.FS, name string) (string, error) {
	text, err := fs.ReadFile(root, name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return strings.TrimSpace(string(text)), err
}
