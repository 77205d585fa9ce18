package main

import (
	"errors"

	"github.com/spf13/pflag"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// placeFlags say how a command reads and writes backups.
type placeFlags struct {
	keyFile string
	limit   int64 // MiB a second
}

func (f *placeFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.keyFile, "key-file", "", "file with the key that encrypts the backup, as scree encrypt key makes it")
	flags.Int64Var(&f.limit, "rate-limit", 0, "MiB a second to read or write at most (default: no limit)")
}

// open returns the store of a place.
func (f *placeFlags) open(place string) (objectstore.Store, error) {
	s, err := objectstore.Open(place)
	if err != nil {
		return nil, err
	}
	if f.limit < 0 {
		return nil, errors.New("--rate-limit must not be negative")
	}
	if f.limit > 0 {
		s = objectstore.Limited(s, f.limit<<20)
	}
	if f.keyFile == "" {
		return s, nil
	}
	return objectstore.EncryptedWith(s, f.keyFile)
}
