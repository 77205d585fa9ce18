package process

import (
	"log/slog"
	"strconv"
	"testing"
	"testing/fstest"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/stretchr/testify/require"
)

// cgroupFS returns a file system in which the process belongs to group, and the cgroup mounted is at /sys/fs/cgroup.
func cgroupFS(group, mounted string, limits map[string]string) fstest.MapFS {
	root := fstest.MapFS{
		"proc/self/cgroup": {Data: []byte("10:cpu:/other\n0::" + group + "\n")},
		"proc/self/mountinfo": {Data: []byte("22 1 8:1 / / rw - ext4 /dev/sda1 rw\n" +
			"30 22 0:26 " + mounted + " /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw\n")},
	}
	for dir, limit := range limits {
		root["sys/fs/cgroup"+dir+"/memory.high"] = &fstest.MapFile{Data: []byte(limit + "\n")}
	}
	return root
}

func TestMemoryHigh(t *testing.T) {
	type limits = map[string]string
	for _, c := range []struct {
		name string
		root fstest.MapFS
		want uint64
		err  error
	}{
		{name: "own limit", root: cgroupFS("/a/b", "/", limits{"/a": "200", "/a/b": "100"}), want: 100},
		{name: "lower limit of an ancestor", root: cgroupFS("/a/b/c", "/", limits{"/a": "50", "/a/b": "max", "/a/b/c": "70"}), want: 50},
		{name: "cgroup namespace", root: cgroupFS("/", "/", limits{"": "100"}), want: 100},
		{name: "mounted subtree", root: cgroupFS("/a b/c", `/a\040b`, limits{"": "200", "/c": "100"}), want: 100},
		{name: "sibling and child", root: cgroupFS("/a", "/", limits{"/a": "max", "/b": "1", "/a/c": "1"}), err: memlimit.ErrNoLimit},
		{name: "mount of another cgroup", root: cgroupFS("/ab", "/a", limits{"": "1"}), err: memlimit.ErrNoLimit},
		{name: "outside of the namespace", root: cgroupFS("/../a", "/", limits{"": "1"}), err: memlimit.ErrNoLimit},
		{name: "cgroup v1", root: fstest.MapFS{"proc/self/cgroup": {Data: []byte("4:memory:/a\n")}}, err: memlimit.ErrNoLimit},
		{name: "no proc file system", root: fstest.MapFS{}, err: memlimit.ErrNoLimit},
		{name: "malformed limit", root: cgroupFS("/a", "/", limits{"/a": "much"}), err: strconv.ErrSyntax},
	} {
		got, err := memoryHigh(c.root)
		require.ErrorIs(t, err, c.err, c.name)
		require.Equal(t, c.want, got, c.name)
	}
}

func TestAvailableMemoryRespectsMemoryHigh(t *testing.T) {
	root := cgroupFS("/a/b", "/", map[string]string{"/a": "1048576"})
	require.EqualValues(t, 1<<20, availableMemory(root, slog.New(slog.DiscardHandler)))
}
