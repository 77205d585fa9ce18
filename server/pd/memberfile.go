package pd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"github.com/scree-db/scree/internal/files/durable"
)

// memberFile is the file MEMBER beside etcd's data. It has what a member must know before etcd starts.
type memberFile struct {
	ClusterID uint64 `json:"cluster_id,omitempty"`
	MemberID  uint64 `json:"member_id,omitempty"`
	// Stamp grows while the member runs. It is written here first and then to etcd, so a lower value here means an older copy.
	Stamp int64 `json:"stamp,omitempty"`
	// Committed is an earlier Stamp that etcd has committed, so a majority with a lower value has lost writes.
	Committed int64 `json:"committed,omitempty"`
	// Addr is this member's client address, and Peers are those of the others.
	Addr  string   `json:"address,omitempty"`
	Peers []string `json:"peers,omitempty"`
	// Solitary is etcd's id of the cluster as long as this member has never had another one beside it, and empty afterwards.
	Solitary string `json:"solitary,omitempty"`

	// Join lists the members of the cluster that has claimed this member's address. Discard is set until the data of the empty
	// cluster that was founded by mistake has been deleted.
	Join    []string `json:"join,omitempty"`
	Discard bool     `json:"discard,omitempty"`
}

func memberPath(dir string) string { return filepath.Join(dir, "MEMBER") }

// loadMemberFile reads the file. If an earlier release has written the directory, it derives what it can from etcd's data.
func loadMemberFile(dir string, log *slog.Logger) (f memberFile, err error) {
	text, err := os.ReadFile(memberPath(dir))
	switch {
	case err == nil:
		if err = json.Unmarshal(text, &f); err != nil {
			err = fmt.Errorf("%s is damaged; delete it: %w", memberPath(dir), err)
		}
		return f, err
	case !errors.Is(err, fs.ErrNotExist):
		return f, err
	case !HasData(dir):
		return f, nil
	}
	self, all, err := readMembers(dir, log)
	f.MemberID = self
	for _, m := range all {
		f.add(uint64(m.ID), m.ClientURLs)
	}
	return f, err
}

// StoredIdentity returns the IDs of the cluster and the member whose data is in dir. Each is 0 if unknown.
func StoredIdentity(dir string, log *slog.Logger) (cluster, member uint64, err error) {
	f, err := loadMemberFile(dir, log)
	return f.ClusterID, f.MemberID, err
}

// memberEntries are the names that a member creates in its directory.
var memberEntries = []string{"member", "MEMBER", "MEMBER.tmp"}

// Discard deletes the data of a member that was removed, and its directory unless that has other files. A crash leaves the data
// whole or absent.
func Discard(dir string) error {
	trash := dir + ".removed"
	if err := emptyTrash(trash, dir); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return slices.Contains(memberEntries, e.Name()) }) {
		return nil
	}
	if err := os.Rename(dir, trash); err != nil {
		return err
	}
	return emptyTrash(trash, dir)
}

// emptyTrash deletes a member's data from trash. If other files remain, it renames trash back to dir.
func emptyTrash(trash, dir string) error {
	for _, name := range memberEntries {
		if err := os.RemoveAll(filepath.Join(trash, name)); err != nil {
			return err
		}
	}
	switch err := os.Remove(trash); {
	case errors.Is(err, fs.ErrExist): // not empty
		return os.Rename(trash, dir)
	case errors.Is(err, fs.ErrNotExist):
		return nil
	default:
		return err
	}
}

// add records the address of a member.
func (f *memberFile) add(id uint64, clientURLs []string) {
	for _, text := range clientURLs {
		switch u, err := url.Parse(text); {
		case err != nil: // etcd has validated it
		case id == f.MemberID:
			f.Addr = u.Host
		default:
			f.Peers = append(f.Peers, u.Host)
		}
	}
}

func (f memberFile) save(dir string) error {
	text, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return durable.WriteFile(memberPath(dir), append(text, '\n'))
}
