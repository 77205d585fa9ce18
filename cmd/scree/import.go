package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/scree-db/scree/internal/cli/shell"
	"github.com/scree-db/scree/internal/files/fileimport"
	"github.com/scree-db/scree/internal/files/tabular"
)

// importFlags are those of `scree import`.
type importFlags struct {
	to                        login
	database, table           string
	add, replace, dryRun      bool
	separator, order, decimal string
	header                    string
	survey                    tabular.Options
	move                      moveFlags
}

// newImport makes `scree import`.
func newImport() *cobra.Command {
	f := new(importFlags)
	cmd := &cobra.Command{
		Use:   "import FILE... | mysql://USER@HOST/DATABASE",
		Short: "Make a table of a CSV, JSON or Parquet file, load an SQL dump, or move a running MySQL database",
		Long: "Finds out what a file with a table holds, makes a table for it and loads the rows. Several files become one table. Separator,\n" +
			"encoding, names of columns and types are found by looking at the whole file, which may be compressed by gzip or zstd.\n" +
			"Files may be in S3, or in what speaks its protocol: credentials come from the environment, as for other S3 clients, or are in the URL.\n" +
			"Of files whose name ends in .sql, .sql.gz or .sql.zst the statements are run.\n\n" +
			"Of a running MySQL or MariaDB server, databases are copied as they are at one point in time. The cluster then follows the server's\n" +
			"binary log until --switch.",
		Example: "  scree import people.csv\n  scree import --dry-run people.csv\n  curl -s http://127.0.0.1:8000/people.json | scree import --table people -\n  scree import -D shop --table sales sales-2025.csv.gz sales-2026.csv.gz\n" +
			"  scree import 's3://bucket/sales/*.parquet'\n  scree import -D shop shop.sql.gz\n  scree import mysql://root@db.example/shop",
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if isServer(args[0]) {
				return f.move.move(cmd, &f.to, args)
			}
			return f.run(cmd, args)
		},
	}
	flags := cmd.Flags()
	f.to.add(flags)
	f.move.add(flags)
	flags.StringVarP(&f.database, "database", "D", "test", "database of the table; it is created if it is missing")
	flags.StringVar(&f.table, "table", "", "name of the table (default: that of the file)")
	flags.BoolVar(&f.add, "append", false, "add the rows to a table that exists, by the names of its columns")
	flags.BoolVar(&f.replace, "replace", false, "replace a table that exists")
	flags.BoolVar(&f.dryRun, "dry-run", false, "only print the statement that would make the table, and how the file was read")
	flags.StringVar(&f.survey.Encoding, "encoding", "", "encoding of the file, such as windows-1251 (default: found out)")
	flags.StringVar(&f.separator, "separator", "", `character between cells; "\t" is a tab (default: found out)`)
	flags.StringVar(&f.header, "header", "auto", "whether the file has the names of its columns: auto, yes or no")
	flags.StringVar(&f.order, "date-order", "", "how to read 03/04/2026: dmy or mdy (default: found out)")
	flags.StringVar(&f.decimal, "decimal", "", "how to read 1.234: . or , begins the fraction (default: found out)")
	return cmd
}

// options checks the flags.
func (f *importFlags) options() (o fileimport.Options, err error) {
	o = fileimport.Options{Table: f.table, Survey: f.survey}
	switch {
	case f.add && f.replace:
		return o, errors.New("--append and --replace exclude each other")
	case f.add:
		o.Mode = fileimport.Append
	case f.replace:
		o.Mode = fileimport.Replace
	}
	switch separator := strings.ReplaceAll(f.separator, `\t`, "\t"); len(separator) {
	case 0:
	case 1:
		o.Survey.Separator = separator[0]
	default:
		return o, fmt.Errorf("--separator %q: want one character", f.separator)
	}
	switch f.header {
	case "auto":
	case "yes":
		o.Survey.Header = tabular.WithHeader
	case "no":
		o.Survey.Header = tabular.NoHeader
	default:
		return o, fmt.Errorf("unknown --header %q: want auto, yes or no", f.header)
	}
	switch o.Survey.Order = tabular.Order(f.order); o.Survey.Order {
	case "", tabular.DayFirst, tabular.MonthFirst:
	default:
		return o, fmt.Errorf("unknown --date-order %q: want dmy or mdy", f.order)
	}
	switch f.decimal {
	case "":
	case ".", ",":
		o.Survey.Decimal = f.decimal[0]
	default:
		return o, fmt.Errorf("unknown --decimal %q: want . or ,", f.decimal)
	}
	return o, nil
}

func (f *importFlags) run(cmd *cobra.Command, paths []string) (err error) {
	if slices.ContainsFunc(paths, isDump) {
		return f.runDumps(cmd, paths)
	}
	o, err := f.options()
	if err != nil {
		return err
	}
	sources, err := openSources(cmd.Context(), paths)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sources.close()) }()
	for _, source := range sources.files {
		o.Files = append(o.Files, source.File)
	}
	surveyed, read := newBar("read", sources.size())
	o.Survey.Read = read
	r, err := planImport(cmd, &o)
	surveyed.end()
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if f.dryRun {
		for _, finding := range r.Findings {
			fmt.Fprintln(out, "--", strings.ReplaceAll(finding, "\n", " "))
		}
		_, err := fmt.Fprintf(out, "-- %d rows\n%s;\n", r.Rows, r.Statement)
		return err
	}
	if o.Server, err = f.to.config(cmd.Context()); err != nil {
		return err
	}
	o.Server.DBName = "" // it may have to be created
	o.Database = f.database
	told, done := newBar("loaded", sources.size())
	o.Loaded = done
	err = errors.Join(r.Import(cmd.Context(), o), sources.close()) // before output, whose reader may end the process
	told.end()
	if err != nil {
		return explainImport(explainLogin(err))
	}
	for _, finding := range r.Findings {
		fmt.Fprintln(out, finding)
	}
	fmt.Fprintf(out, "%d rows are in table %s of database %s. The first ones:\n", r.Rows, r.Name, f.database)
	o.Server.DBName = f.database
	return shell.Run(cmd.Context(), shell.Options{Server: o.Server, Execute: r.FirstRows(), Out: out, Err: cmd.ErrOrStderr()})
}

// newBar shows how much of some files was read. The function is told the bytes. total is 0 if it is unknown.
func newBar(what string, total int64) (*progress, func(n int)) {
	var done int64
	p := newProgress(what)
	return p, func(n int) {
		done += int64(n)
		p.show(func() string {
			if total == 0 {
				return sizeOf(done)
			}
			return bar(done, total)
		})
	}
}

// bar draws how many bytes of how many are done.
func bar(done, total int64) string {
	const width = 30
	full := int(min(done, total) * width / max(total, 1))
	return strings.Repeat("█", full) + strings.Repeat("░", width-full) + " " + sizeOf(done) + " of " + sizeOf(total)
}

// planImport finds out what the files hold. What they leave open is asked on a terminal.
func planImport(cmd *cobra.Command, o *fileimport.Options) (*fileimport.Result, error) {
	for {
		r, err := fileimport.Plan(cmd.Context(), *o)
		var open *tabular.AmbiguousError
		if !errors.As(err, &open) {
			return r, err
		}
		if !term.IsTerminal(int(os.Stdin.Fd())) {
			return nil, fmt.Errorf("%w; %s", err, flagsFor(open))
		}
		chosen, err := ask(os.Stderr, bufio.NewReader(os.Stdin), open)
		if err != nil {
			return nil, err
		}
		if chosen.Decimal != 0 {
			o.Survey.Decimal = chosen.Decimal
		} else {
			o.Survey.Order = chosen.Order
		}
	}
}

// flagsFor names the flags that choose a reading.
func flagsFor(open *tabular.AmbiguousError) string {
	if a, b := open.Readings[0], open.Readings[1]; a.Decimal != 0 {
		return fmt.Sprintf("--decimal %c or --decimal %c decides", a.Decimal, b.Decimal)
	}
	return fmt.Sprintf("--date-order %s or --date-order %s decides", open.Readings[0].Order, open.Readings[1].Order)
}

// ask has the user choose a reading.
func ask(out io.Writer, in *bufio.Reader, open *tabular.AmbiguousError) (tabular.Reading, error) {
	for {
		fmt.Fprintf(out, "%s: what does %s in column %s mean?\n  1  %s\n  2  %s\n1 or 2: ", open.File, open.Value, open.Column, open.Readings[0].Meaning, open.Readings[1].Meaning)
		answer, err := in.ReadString('\n')
		if err != nil {
			return tabular.Reading{}, err
		}
		switch strings.TrimSpace(answer) {
		case "1":
			return open.Readings[0], nil
		case "2":
			return open.Readings[1], nil
		}
	}
}

// explainImport names the flags that help if the table exists.
func explainImport(err error) error {
	if errors.Is(err, fileimport.ErrExists) {
		return fmt.Errorf("%w; --append adds the rows to it, --replace puts the new one in its place, --table gives another name", err)
	}
	return err
}
