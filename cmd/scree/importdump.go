package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/scree-db/scree/cmd/scree/internal/shell"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/sqlquote"
)

// isDump reports whether a path or URL names an SQL dump, judging by its extension.
func isDump(path string) bool {
	if objectstore.IsURL(path) {
		path, _, _ = strings.Cut(path, "?")
	}
	path = strings.ToLower(path)
	for _, compressed := range []string{".gz", ".zst", ".bz2", ".xz"} {
		path = strings.TrimSuffix(path, compressed)
	}
	return strings.HasSuffix(path, ".sql")
}

// dumpFlags lists the flags of `scree import` that apply to SQL dumps.
var dumpFlags = []string{"database", "host", "port", "user", "password", "ssl-ca", "ssl-cert", "ssl-key"}

// runDumps executes SQL dumps in the target database, which it creates if necessary.
func (f *importFlags) runDumps(cmd *cobra.Command, paths []string) (err error) {
	if !slices.ContainsFunc(paths, func(path string) bool { return !isDump(path) }) {
		cmd.Flags().Visit(func(flag *pflag.Flag) {
			if !slices.Contains(dumpFlags, flag.Name) {
				err = errors.Join(err, fmt.Errorf("--%s applies to data files, not to SQL dumps", flag.Name))
			}
		})
	} else {
		err = errors.New("cannot import SQL dumps and data files in one command")
	}
	if err != nil {
		return err
	}
	server, err := f.to.config(cmd.Context())
	if err != nil {
		return err
	}
	o := shell.Options{Server: server, Batch: true, Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr()}
	first := o
	first.Execute = "CREATE DATABASE IF NOT EXISTS " + sqlquote.Identifier(f.database)
	if err := shell.Run(cmd.Context(), first); err != nil {
		return explainLogin(err)
	}
	server.DBName, o.Dump = f.database, true
	sources, err := openSources(cmd.Context(), paths)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sources.close()) }()
	for _, source := range sources.files {
		start := time.Now()
		bar, read := newBar("loaded", source.size)
		if o.Input, err = source.Script(cmd.Context(), read); err == nil {
			err = errors.Join(shell.Run(cmd.Context(), o), o.Input.Close())
		}
		bar.end()
		if err != nil {
			return fmt.Errorf("%s: %w", source.Name, err)
		}
		fmt.Fprintf(o.Out, "%s ran in database %s in %.1f s\n", source.Name, f.database, time.Since(start).Seconds())
	}
	return nil
}
