package process

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
)

// socketMode lets all users of the machine connect, as MySQL's does: accounts say who gets in.
const socketMode = 0o777

// openSocket listens at a Unix socket; without a path there is none. One that a dead process has left is replaced.
func openSocket(path string) (net.Listener, error) {
	if path == "" {
		return nil, nil
	}
	other, err := net.Dial("unix", path)
	switch {
	case err == nil:
		return nil, errors.Join(fmt.Errorf("a server listens at %s already: --socket names another path", path), other.Close())
	case errors.Is(err, syscall.ECONNREFUSED):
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
