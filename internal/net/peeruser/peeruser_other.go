//go:build !linux

package peeruser

import (
	"errors"
	"net/netip"
)

// Of is implemented for Linux only.
func Of(_, _ netip.AddrPort) (uid int, err error) { return 0, errors.ErrUnsupported }
