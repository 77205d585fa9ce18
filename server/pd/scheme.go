package pd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/etcdserver/api/snap"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"github.com/scree-db/scree/internal/net/zaplog"
)

// etcd stores the members' URLs with their scheme, and only a majority can change them. After TLS is switched on or off, no member
// would reach another to form that majority. Each member therefore rewrites its own copy of the others' URLs before etcd starts.
// Its own URL it changes through the log, as after a move, for the members that join later.

// adoptScheme gives the stored URLs of the other members the scheme that this one is configured for. It can be interrupted.
func (s *Server) adoptScheme() (err error) {
	if s.o.SelfContained && len(s.file.Peers) == 0 {
		return nil
	}
	path := datadir.ToBackendFileName(s.o.Dir)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil // etcd reports it
	}
	logger := zaplog.New(s.o.Logger)
	be := backend.NewDefaultBackend(logger, path)
	defer func() { err = errors.Join(err, be.Close()) }()
	stored := schema.NewMembershipBackend(logger, be)
	stored.MustCreateBackendBuckets()
	members, _ := stored.MustReadMembersFromBackend()
	var changed []*membership.Member
	for id, m := range members {
		peer, client := withScheme(m.PeerURLs, s.o.TLS.Scheme()), withScheme(m.ClientURLs, s.o.TLS.Scheme())
		if uint64(id) != s.file.MemberID && !slices.Equal(peer, m.PeerURLs) {
			m.PeerURLs, m.ClientURLs = peer, client
			changed = append(changed, m)
		}
	}
	if len(changed) == 0 {
		return nil
	}
	s.o.Logger.Info("switching the addresses of the other placement drivers", "scheme", s.o.TLS.Scheme())
	if err := snapshotApplied(s.o.Dir, be, logger); err != nil {
		return fmt.Errorf("switch the placement driver to %s: %w", s.o.TLS.Scheme(), err)
	}
	for _, m := range changed {
		stored.MustHackySaveMemberToBackend(m) // the variant for writes outside etcd's apply loop
	}
	be.ForceCommit()
	return nil
}

func withScheme(urls []string, scheme string) (out []string) {
	for _, u := range urls {
		_, host, _ := strings.Cut(u, "://")
		out = append(out, scheme+"://"+host)
	}
	return out
}

// snapshotApplied writes a raft snapshot of a stopped member. At its start etcd replays the changes of membership after the last
// snapshot, even applied ones, and they would bring back the old URLs.
func snapshotApplied(dir string, be backend.Backend, logger *zap.Logger) (err error) {
	tx := be.ReadTx()
	tx.RLock()
	applied, _ := schema.UnsafeReadConsistentIndex(tx)
	conf := schema.UnsafeConfStateFromBackend(logger, tx)
	tx.RUnlock()
	snapshots, err := wal.ValidSnapshotEntries(logger, datadir.ToWALDir(dir))
	if err != nil {
		return err
	}
	if len(snapshots) == 0 || conf == nil {
		return errors.New("etcd's data has no snapshot record or no raft configuration")
	}
	if !wal.Repair(logger, datadir.ToWALDir(dir)) { // drops a record that a crash has torn, as etcd would
		return errors.New("etcd's log is damaged")
	}
	w, err := wal.Open(logger, datadir.ToWALDir(dir), snapshots[len(snapshots)-1])
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	_, state, entries, err := w.ReadAll()
	if err != nil {
		return err
	}
	at := slices.IndexFunc(entries, func(e raftpb.Entry) bool { return e.Index == min(applied, state.Commit) })
	if at < 0 {
		return nil // the last snapshot covers what was applied
	}
	cluster := membership.NewCluster(logger)
	cluster.SetBackend(schema.NewMembershipBackend(logger, be))
	cluster.UnsafeLoad()
	meta := raftpb.SnapshotMetadata{Index: entries[at].Index, Term: entries[at].Term, ConfState: *conf}
	snapshot := raftpb.Snapshot{Metadata: meta, Data: etcdserver.GetMembershipInfoInV2Format(logger, cluster)}
	if err := snap.New(logger, datadir.ToSnapDir(dir)).SaveSnap(snapshot); err != nil {
		return err
	}
	return w.SaveSnapshot(walpb.Snapshot{Index: meta.Index, Term: meta.Term, ConfState: conf})
}
