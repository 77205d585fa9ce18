package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
)

// locationFlags holds the flags for accessing a backup location.
type locationFlags struct {
	keyFile string
	limit   int64 // MiB per second
}

func (f *locationFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.keyFile, "key-file", "", "backup encryption key file, as created by scree encrypt key")
	flags.Int64Var(&f.limit, "rate-limit", 0, "maximum read or write rate in MiB per second (default: no limit)")
}

// open opens a backup location with the configured rate limit and encryption.
func (f *locationFlags) open(location string) (objectstore.Store, error) {
	s, err := objectstore.Open(location)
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

// dispatchFlag says whether the stores take part in a backup or restore.
type dispatchFlag struct{ clientOnly bool }

func (f *dispatchFlag) add(flags *pflag.FlagSet) {
	flags.BoolVar(&f.clientOnly, "client-only", false, "process all files in this process instead of in the stores")
}

// dispatch returns the Dispatch for a connection. Its report goes to out.
func (f *dispatchFlag) dispatch(c connection, out io.Writer) backup.Dispatch {
	if f.clientOnly {
		return backup.Dispatch{}
	}
	return backup.Dispatch{Cluster: c.dialer.Backups(c.pd), Report: func(s backup.Summary) {
		newProgress("").end() // clears the status line
		fmt.Fprintln(out, s)
	}}
}
