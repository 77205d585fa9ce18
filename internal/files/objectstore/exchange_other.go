//go:build !linux

package objectstore

import (
	"errors"
	"os"
)

// exchange would swap two directories atomically.
func exchange(*os.Root, string, string) error { return errors.ErrUnsupported }
