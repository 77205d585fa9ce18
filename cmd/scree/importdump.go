package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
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

// checkDumpArguments refuses the flags and files that do not go with SQL dumps.
func checkDumpArguments(cmd *cobra.Command, paths []string) (err error) {
	if slices.ContainsFunc(paths, func(path string) bool { return !isDump(path) }) {
		return errors.New("cannot import SQL dumps and data files in one command")
	}
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		if !slices.Contains(dumpFlags, flag.Name) {
			err = errors.Join(err, fmt.Errorf("--%s applies to data files, not to SQL dumps", flag.Name))
		}
	})
	return err
}

// runDumps checks all SQL dumps, and then executes them in the target database, which it creates if necessary. If the user has
// named that database, they must not change another.
func (f *importFlags) runDumps(cmd *cobra.Command, paths []string) (err error) {
	ctx := cmd.Context()
	if err := checkDumpArguments(cmd, paths); err != nil {
		return err
	}
	server, err := f.to.config(ctx)
	if err != nil {
		return err
	}
	sources, err := openSources(ctx, paths)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sources.close()) }()
	o := shell.Options{Server: server, Batch: true, Dump: true, Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr()}
	checker := shell.Checker{Database: f.database, Confined: cmd.Flags().Changed("database")}
	outlines := make([]*shell.Outline, len(sources.files))
	for i, source := range sources.files {
		err := withDump(ctx, source, "checked", o, func(o shell.Options) (err error) {
			outlines[i], err = checker.Check(ctx, o)
			return err
		})
		if _, other := errors.AsType[*shell.OtherDatabaseError](err); other {
			err = fmt.Errorf("%w, but --database is %s: omit the flag to run the dump in the databases that it names, "+
				"or remove their names from it", err, f.database)
		}
		if err != nil {
			return fmt.Errorf("%w\nnothing was changed", explainLogin(err))
		}
	}
	if err := createDatabase(ctx, o, f.database); err != nil {
		return err
	}
	server.DBName = f.database
	for i, source := range sources.files {
		if err := runDump(ctx, source, outlines[i], o); err != nil {
			for _, later := range sources.files[i+1:] {
				err = fmt.Errorf("%w\n%s did not run", err, later.Name)
			}
			return err
		}
	}
	return nil
}

// withDump calls do with the options for reading a dump, and shows its progress.
func withDump(ctx context.Context, source importSource, verb string, o shell.Options, do func(shell.Options) error) (err error) {
	bar, read := newBar(verb, source.size)
	defer bar.end()
	if o.Input, err = source.Script(ctx, read); err == nil {
		err = errors.Join(do(o), o.Input.Close())
	}
	if err != nil {
		return fmt.Errorf("%s: %w", source.Name, err)
	}
	return nil
}

// createDatabase creates a database unless it exists, and then says so.
func createDatabase(ctx context.Context, o shell.Options, name string) error {
	const codeUnknownDatabase = 1049
	o.Execute = "USE " + sqlquote.Identifier(name) + ";"
	err := shell.Run(ctx, o)
	if e, ok := errors.AsType[*mysql.MySQLError](err); !ok || e.Number != codeUnknownDatabase {
		return err
	}
	o.Execute = "CREATE DATABASE IF NOT EXISTS " + sqlquote.Identifier(name)
	if err := shell.Run(ctx, o); err != nil {
		return err
	}
	_, err = fmt.Fprintf(o.Out, "created database %s\n", name)
	return err
}

// runDump executes a dump and reports what it has done, as part of the error if it fails.
func runDump(ctx context.Context, source importSource, outline *shell.Outline, o shell.Options) error {
	start, ran := time.Now(), 0
	o.Succeeded = &ran
	err := withDump(ctx, source, "loaded", o, func(o shell.Options) error { return shell.Run(ctx, o) })
	report := fmt.Sprintf("%s ran %s in %.1f s", source.Name, outline.Where(ran), time.Since(start).Seconds())
	if err != nil {
		report = fmt.Sprintf("%s stopped after %d of its statements had run %s; what they have committed stays",
			source.Name, ran, outline.Where(ran))
	}
	for _, remark := range outline.Remarks(ran, err != nil) {
		report += "\n" + source.Name + " " + remark
	}
	if err != nil {
		return fmt.Errorf("%w\n%s", err, report)
	}
	_, err = fmt.Fprintln(o.Out, report)
	return err
}
