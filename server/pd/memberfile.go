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

	"github.com/scree-db/scree/internal/files/durable"
)

// memberFile is the file MEMBER beside etcd's data. It has what a member must know before etcd starts. Earlier releases ignore it.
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

// Discard deletes the directory of a member that was removed, if it exists. A crash leaves it whole or absent.
func Discard(dir string) error {
	trash := dir + ".removed"
	if err := os.RemoveAll(trash); err != nil {
		return err
	}
	if err := os.Rename(dir, trash); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.RemoveAll(trash)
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
