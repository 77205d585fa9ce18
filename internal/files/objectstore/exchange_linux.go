package objectstore

import (
	"errors"
	"os"
	"path"

	"golang.org/x/sys/unix"
)

// exchange swaps two directories atomically. It returns errors.ErrUnsupported if the file system cannot, as NFS.
func exchange(root *os.Root, a, b string) error {
	parentA, err := root.Open(path.Dir(a))
	if err != nil {
		return err
	}
	defer func() { _ = parentA.Close() }() // it was only read
	parentB, err := root.Open(path.Dir(b))
	if err != nil {
		return err
	}
	defer func() { _ = parentB.Close() }()
	err = unix.Renameat2(int(parentA.Fd()), path.Base(a), int(parentB.Fd()), path.Base(b), unix.RENAME_EXCHANGE)
	if errors.Is(err, unix.EINVAL) {
		return errors.ErrUnsupported
	} else if err != nil {
		return &os.LinkError{Op: "exchange", Old: a, New: b, Err: err}
	}
	return nil
}
