package process

import (
	"database/sql"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// disk is a small file system of a test's own. A nil one has no faults.
type disk struct{ dir string }

const diskBytes = 512 << 20

// mounted has the directories of all disks as its keys.
var mounted sync.Map

// mountDisk makes a file system in a file and mounts it at dir, which it creates. That takes root and loop devices; without them
// it returns nil, and reports a skipped subtest.
func mountDisk(t *testing.T, dir string) *disk {
	t.Helper()
	skip := func(reason string) *disk {
		t.Run("disk faults", func(t *testing.T) { t.Skip(reason) })
		return nil
	}
	if os.Getuid() != 0 {
		return skip("mounting takes root")
	}
	image := filepath.Join(t.TempDir(), "disk")
	f, err := os.Create(image)
	require.NoError(t, err)
	require.NoError(t, f.Truncate(diskBytes))
	require.NoError(t, f.Close())
	require.NoError(t, os.MkdirAll(dir, 0o755))
	for _, command := range [][]string{{"mkfs.ext4", "-q", "-F", "-m", "0", image}, {"mount", "-o", "loop", image, dir}} {
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			return skip(fmt.Sprintf("%s: %v %s", command[0], err, out))
		}
	}
	// Lazily, as a process that does not end keeps it busy.
	t.Cleanup(func() { require.NoError(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	mounted.Store(dir, nil)
	return &disk{dir}
}

// freeze has all writes to the disk hang until the returned function is called, or a minute is over: a process of its own sees to
// that, whatever becomes of the test.
func (d *disk) freeze(t *testing.T) (thaw func()) {
	t.Helper()
	if d == nil {
		return nil
	}
	watchdog := exec.Command("sh", "-c", `sleep "$1"; fsfreeze --unfreeze "$2"`, "sh", strconv.Itoa(int(patience.Seconds())), d.dir)
	watchdog.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	require.NoError(t, watchdog.Start())
	require.NoError(t, exec.Command("fsfreeze", "--freeze", d.dir).Run())
	return func() {
		require.NoError(t, exec.Command("fsfreeze", "--unfreeze", d.dir).Run())
		require.NoError(t, syscall.Kill(-watchdog.Process.Pid, syscall.SIGKILL))
		_ = watchdog.Wait() // it was killed
	}
}

// fill takes all space that is left, and what others give back meanwhile, until the returned function is called.
func (d *disk) fill(t *testing.T) (free func()) {
	t.Helper()
	if d == nil {
		return nil
	}
	path := filepath.Join(d.dir, "filling")
	f, err := os.Create(path)
	require.NoError(t, err)
	full, stop := make(chan struct{}), make(chan struct{})
	var filling sync.WaitGroup
	filling.Go(func() {
		retry := time.NewTicker(10 * time.Millisecond)
		defer retry.Stop()
		for block, first := make([]byte, 64<<10), true; ; {
			if _, err := f.Write(block); err == nil {
				continue
			}
			if first {
				close(full)
				first = false
			}
			select {
			case <-stop:
				return
			case <-retry.C:
			}
		}
	})
	<-full
	return func() {
		close(stop)
		filling.Wait()
		require.NoError(t, f.Close())
		require.NoError(t, os.Remove(path))
	}
}

// damage overwrites a part of the largest file that pattern matches: rows, and not what a store needs to start.
func (d *disk) damage(t *testing.T, pattern string) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(d.dir, pattern))
	require.NoError(t, err)
	largest, size := "", int64(0)
	for _, path := range paths {
		info, err := os.Stat(path)
		require.NoError(t, err)
		if info.Size() > size {
			largest, size = path, info.Size()
		}
	}
	f, err := os.OpenFile(largest, os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = f.WriteAt(make([]byte, size/8), size*5/8)
	require.NoError(t, errors.Join(err, f.Close()))
}

// The disk of a single store is full: new data is refused at once, with MySQL's error for that. What is there can be read and
// deleted, also after a restart, and that makes room again.
func TestFullDisk(t *testing.T) {
	parallel(t, heavy, 15)
	dir := filepath.Join(t.TempDir(), "data")
	if mountDisk(t, dir) == nil {
		t.Skip("takes root and loop devices")
	}
	offset := freeOffset(t)
	p := start(t, dir, "--port-offset", offset)
	db := p.open(t)
	mustExec(t, db, "CREATE TABLE small (id BIGINT PRIMARY KEY, v INT)", "INSERT INTO small VALUES (1, 1), (2, 2), (3, 3)",
		"CREATE TABLE large (id BIGINT PRIMARY KEY, v LONGBLOB)")
	fillTable(t, db, 0)

	mustExec(t, db, "DELETE FROM small WHERE id = 1")
	require.Equal(t, 0, p.stop(t))
	p = start(t, dir, "--port-offset", offset)
	db = p.open(t)
	fillTable(t, db, diskBytes>>20) // the start has made some room
	mustExec(t, db, "DELETE FROM small WHERE id = 2", "DROP TABLE large")
	require.Eventually(t, func() bool {
		_, err := db.Exec("INSERT INTO small VALUES (4, 4)")
		return err == nil
	}, patience, 100*time.Millisecond)
	require.Equal(t, "3,4", sqltest.Value[string](t, db, "SELECT GROUP_CONCAT(id ORDER BY id) FROM small"))
	require.Equal(t, 0, p.stop(t))
}

// The binary log of deletions does not fit on a full disk. It stalls, the deletions go on, and it has all of them after a purge.
// The process also outlasts another program that takes all space, and starts again on what that has left.
func TestFullDiskWithBinaryLog(t *testing.T) {
	parallel(t, heavy, 20)
	dir := filepath.Join(t.TempDir(), "data")
	disk := mountDisk(t, dir)
	if disk == nil {
		t.Skip("takes root and loop devices")
	}
	ballast := filepath.Join(dir, "ballast")
	require.NoError(t, exec.Command("fallocate", "--length", "200M", ballast).Run())
	flags := []string{"--port-offset", freeOffset(t), "--log-bin"}
	p := start(t, dir, flags...)
	db := p.open(t)
	mustExec(t, db, "CREATE TABLE large (id BIGINT PRIMARY KEY, v LONGBLOB)")
	logged := func() (transactions int, err error) { // it waits for the log
		err = db.QueryRow("SELECT SUBSTRING_INDEX(@@gtid_executed, '-', -1)").Scan(&transactions)
		return transactions, err
	}
	before, err := logged()
	require.NoError(t, err)
	rows := 0
	for err = insertLarge(db, rows); err == nil; err = insertLarge(db, rows) {
		if rows++; rows%10 == 0 { // the log gets its half of the disk
			_, err = logged()
			require.NoError(t, err)
		}
	}
	requireDiskFull(t, err)
	mustExec(t, db, "FLUSH BINARY LOGS")
	for id := range rows {
		mustExec(t, db, fmt.Sprint("DELETE FROM large WHERE id = ", id))
	}
	_, err = logged()
	require.ErrorContains(t, err, "the binary log is stalled")
	mustExec(t, db, "FLUSH BINARY LOGS", "PURGE BINARY LOGS TO 'binlog.000003'")
	var after int
	require.Eventually(t, func() bool { after, err = logged(); return err == nil }, patience, commandTick)
	require.Equal(t, 2*rows, after-before)

	require.Zero(t, p.stop(t)) // the space for a restart on so small a disk does not hold a full memtable
	p = start(t, dir, flags...)
	db = p.open(t)
	free := disk.fill(t)
	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(dir, "store-1", "space_placeholder_file"))
		return errors.Is(err, os.ErrNotExist)
	}, patience, commandTick, "the other program gets all that the store gives back")
	require.Zero(t, sqltest.Value[int](t, db, "SELECT COUNT(*) FROM large"))
	p.kill(t)
	free()
	require.Error(t, exec.Command("dd", "if=/dev/zero", "of="+ballast, "bs=64K", "oflag=append", "conv=notrunc").Run())
	p = start(t, dir, flags...)
	mustExec(t, p.open(t), "DROP TABLE large")
}

// fillTable inserts rows from an id on into the table large until the disk is full.
func fillTable(t *testing.T, db *sql.DB, from int) {
	t.Helper()
	for id := from; id < from+diskBytes>>20; id++ {
		if err := insertLarge(db, id); err != nil {
			requireDiskFull(t, err)
			return
		}
	}
	t.Fatal("the disk has taken more than it can hold")
}

// insertLarge inserts a MiB that cannot be compressed.
func insertLarge(db *sql.DB, id int) error {
	value := make([]byte, 1<<20)
	rand.New(rand.NewSource(int64(id))).Read(value)
	_, err := db.Exec("INSERT INTO large VALUES (?, ?)", id, value)
	return err
}

func requireDiskFull(t *testing.T, err error) {
	t.Helper()
	sqltest.RequireCode(t, 1021, err)
}
