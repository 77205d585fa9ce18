package process

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
)

// socketMode lets all local users connect, as in MySQL. SQL accounts control access.
const socketMode = 0o777

// openSocket listens on a Unix socket, replacing a stale one left by a dead process. It returns nil if path is empty.
func openSocket(path string) (net.Listener, error) {
	if path == "" {
		return nil, nil
	}
	other, err := net.Dial("unix", path)
	switch {
	case err == nil:
		inUse := fmt.Errorf("socket %s is in use by another server; choose another path with --socket", path)
		return nil, errors.Join(inUse, other.Close())
	case errors.Is(err, syscall.ECONNREFUSED):
		if info, err := os.Lstat(path); err == nil && info.Mode().Type() != os.ModeSocket {
			return nil, fmt.Errorf("%s exists and is not a socket; choose another path with --socket", path)
		}
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, socketMode); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}
