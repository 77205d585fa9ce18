package authz

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync"
	"weak"

	"github.com/scree-db/scree/internal/net/peeruser"
)

// This file authorizes the callers of a cluster that stays within one machine, and speaks plain text on loopback. Its ports are as
// open as its SQL account root:
//
//   - The user that runs the process, and the superuser, are members. They can read its files anyway.
//   - Any other user is a member while root needs no password, and otherwise refused.
//
// Like a login, the decision to admit a connection lasts until it is closed.

// localUsers is safe for concurrent use.
type localUsers struct {
	rootIsOpen func(context.Context) (bool, error)
	// admitted has a weak pointer to the local address of each admitted connection. Package net allocates that once for each
	// connection, and neither gRPC nor HTTP has a cheaper handle of one.
	admitted sync.Map
}

var errOtherUser = errors.New("root has a password, so only the Unix user that runs the cluster may use this port: see security.md")

func (l *localUsers) admit(ctx context.Context, c caller) error {
	local, _ := c.Local.(*net.TCPAddr)
	remote, _ := c.Remote.(*net.TCPAddr)
	if local == nil || remote == nil || !remote.IP.IsLoopback() {
		return errors.New("without a secret, only this machine is served")
	}
	key := weak.Make(local)
	if _, ok := l.admitted.Load(key); ok {
		return nil
	}
	uid, err := peeruser.Of(local.AddrPort(), remote.AddrPort())
	if err != nil || uid != 0 && uid != os.Geteuid() {
		switch open, asking := l.rootIsOpen(ctx); {
		case asking != nil:
			return errors.Join(fmt.Errorf("the caller is another Unix user, and root may have a password: %w", asking), err)
		case !open:
			return errors.Join(errOtherUser, err)
		}
	}
	l.admitted.Store(key, nil)
	runtime.AddCleanup(local, func(key weak.Pointer[net.TCPAddr]) { l.admitted.Delete(key) }, key)
	return nil
}
