package raftsim

import (
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftlog"
	"github.com/scree-db/scree/storage/engine"
)

// Image is a copy of a machine's directory, as a snapshot of its disk would have it. It does not change.
type Image struct{ files *vfs.MemFS }

// EmptyImage returns an empty directory.
func EmptyImage() Image { return Image{vfs.NewCrashableMem()} }

// Copy returns what is durable on the machine's disk now.
func (m *Machine) Copy() Image { return Image{m.disk.mem.CrashClone(vfs.CrashCloneCfg{})} }

func (i Image) disk() *Disk { return diskOf(i.files.CrashClone(vfs.CrashCloneCfg{})) }

// PowerOff cuts the power of a machine that is up, until PowerOn. It returns what the disk has kept.
func (m *Machine) PowerOff() Image {
	m.disk.Spare()
	next := m.disk.Reboot()
	m.c.w.Fail(m.halt())
	m.disk = next
	m.c.w.Note("store %d: powered off", m.ID)
	return m.Copy()
}

// PowerOn boots the machine on a directory, after PowerOff.
func (m *Machine) PowerOn(directory Image) {
	m.disk = directory.disk()
	m.c.w.Note("store %d: powered on", m.ID)
	m.c.w.Fail(m.boot(nil))
}

// Inspect opens the machine's store on an unencrypted directory without starting it, as a process does before it is admitted. The
// machine is not affected.
func (m *Machine) Inspect(directory Image, use func(*raftstore.Store, vfs.FS) error) (err error) {
	disk := directory.disk()
	data, err := engine.Open("data", engine.Options{FS: disk, CacheBytes: 1 << 20, DisableWAL: true, Logger: quiet})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, data.Close()) }()
	log, err := engine.Open("log", engine.Options{FS: disk, CacheBytes: 1 << 20, Logger: quiet})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	cfg := m.c.o.Raft
	cfg.StoreID = m.ID
	store, err := raftstore.Open(cfg, raftstore.Deps{Data: data, Log: raftlog.New(log), Logger: quiet})
	if err != nil {
		return err
	}
	return errors.Join(use(store, disk), store.Stop())
}

// Isolate cuts all links of the machine until heal is called.
func (m *Machine) Isolate() (heal func()) {
	set := func(cut bool) {
		for _, other := range m.c.machines {
			m.c.net.cut[link{m.ID, other.ID}], m.c.net.cut[link{other.ID, m.ID}] = cut, cut
		}
	}
	set(true)
	return func() { set(false) }
}

// ForgetLeaders lets terms that have had a leader have another one, as they may after an unsafe recovery.
func (c *Cluster) ForgetLeaders() { clear(c.leaders) }
