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

// importFlags holds the flags of `scree import`.
type importFlags struct {
	to                        login
	database, table           string
	add, replace, dryRun      bool
	separator, order, decimal string
	header                    string
	survey                    tabular.Options
	migrate                   migrateFlags
}

// newImport returns the command `scree import`.
func newImport() *cobra.Command {
	f := new(importFlags)
	cmd := &cobra.Command{
		Use:   "import FILE... | mysql://USER@HOST/DATABASE",
		Short: "Import a CSV, JSON or Parquet file, an SQL dump, or a running MySQL database",
		Long: "Infers the schema of a data file, creates a table and loads the rows. Several files are loaded into one table. The\n" +
			"separator, encoding, column names and types are detected from the whole file, which may be compressed with gzip or zstd.\n" +
			"Files may be in S3-compatible storage; credentials come from the usual environment variables or from the URL.\n" +
			"Files whose names end in .sql, .sql.gz or .sql.zst are executed as SQL statements.\n\n" +
			"From a running MySQL or MariaDB server, a consistent snapshot of the databases is copied. The cluster then replicates\n" +
			"from the server's binary log until --switch.",
		Example: "  scree import people.csv\n  scree import --dry-run people.csv\n" +
			"  curl -s http://127.0.0.1:8000/people.json | scree import --table people -\n" +
			"  scree import -D shop --table sales sales-2025.csv.gz sales-2026.csv.gz\n" +
			"  scree import 's3://bucket/sales/*.parquet'\n  scree import -D shop shop.sql.gz\n" +
			"  scree import mysql://root@db.example/shop",
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if isServer(args[0]) {
				return f.migrate.run(cmd, &f.to, args)
			}
			return f.run(cmd, args)
		},
	}
	flags := cmd.Flags()
	f.to.add(flags)
	f.migrate.add(flags)
	flags.StringVarP(&f.database, "database", "D", "test", "target database; created if it does not exist")
	flags.StringVar(&f.table, "table", "", "table name (default: derived from the file name)")
	flags.BoolVar(&f.add, "append", false, "append to an existing table, matching columns by name")
	flags.BoolVar(&f.replace, "replace", false, "replace an existing table")
	flags.BoolVar(&f.dryRun, "dry-run", false, "only print the CREATE TABLE statement and the detected file format")
	flags.StringVar(&f.survey.Encoding, "encoding", "", "encoding of the file, such as windows-1251 (default: detected)")
	flags.StringVar(&f.separator, "separator", "", `field separator; "\t" is a tab (default: detected)`)
	flags.StringVar(&f.header, "header", "auto", "whether the file has a header row: auto, yes or no")
	flags.StringVar(&f.order, "date-order", "", "how to read 03/04/2026: dmy or mdy (default: detected)")
	flags.StringVar(&f.decimal, "decimal", "", "decimal separator: . or , (default: detected)")
	return cmd
}

// options validates the flags and converts them to import options.
func (f *importFlags) options() (o fileimport.Options, err error) {
	o = fileimport.Options{Table: f.table, Survey: f.survey}
	switch {
	case f.add && f.replace:
		return o, errors.New("--append and --replace are mutually exclusive")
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
	scanning, read := newBar("read", sources.size())
	o.Survey.Read = read
	r, err := planImport(cmd, &o)
	scanning.end()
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
	o.Server.DBName = "" // the database may not exist yet
	o.Database = f.database
	loading, done := newBar("loaded", sources.size())
	o.Loaded = done
	err = errors.Join(r.Import(cmd.Context(), o), sources.close()) // clean up first: printing to a closed pipe ends the process
	loading.end()
	if err != nil {
		return explainImport(explainLogin(err))
	}
	for _, finding := range r.Findings {
		fmt.Fprintln(out, finding)
	}
	fmt.Fprintf(out, "%d rows are in table %s of database %s. First rows:\n", r.Rows, r.Name, f.database)
	o.Server.DBName = f.database
	return shell.Run(cmd.Context(), shell.Options{Server: o.Server, Execute: r.FirstRows(), Out: out, Err: cmd.ErrOrStderr()})
}

// newBar returns a progress bar and a function that advances it by n bytes. total is 0 if the size is unknown.
func newBar(what string, total int64) (*progress, func(n int)) {
	var done int64
	p := newProgress(what)
	return p, func(n int) {
		done += int64(n)
		p.show(func() string {
			if total == 0 {
				return formatSize(done)
			}
			return bar(done, total)
		})
	}
}

// bar renders a progress bar for done of total bytes.
func bar(done, total int64) string {
	const width = 30
	full := int(min(done, total) * width / max(total, 1))
	return strings.Repeat("█", full) + strings.Repeat("░", width-full) + " " + formatSize(done) + " of " + formatSize(total)
}

// planImport infers the schema of the files. It prompts for ambiguous date and number formats if standard input is a terminal.
func planImport(cmd *cobra.Command, o *fileimport.Options) (*fileimport.Result, error) {
	for {
		r, err := fileimport.Plan(cmd.Context(), *o)
		var ambiguous *tabular.AmbiguousError
		if !errors.As(err, &ambiguous) {
			return r, err
		}
		if !term.IsTerminal(int(os.Stdin.Fd())) {
			return nil, fmt.Errorf("%w; %s", err, flagsFor(ambiguous))
		}
		chosen, err := promptFormat(os.Stderr, bufio.NewReader(os.Stdin), ambiguous)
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

// flagsFor returns a hint with the flags that resolve an ambiguity.
func flagsFor(ambiguous *tabular.AmbiguousError) string {
	if a, b := ambiguous.Readings[0], ambiguous.Readings[1]; a.Decimal != 0 {
		return fmt.Sprintf("--decimal %c or --decimal %c decides", a.Decimal, b.Decimal)
	}
	return fmt.Sprintf("--date-order %s or --date-order %s decides", ambiguous.Readings[0].Order, ambiguous.Readings[1].Order)
}

// promptFormat asks the user to choose between the two interpretations of an ambiguous value.
func promptFormat(out io.Writer, in *bufio.Reader, ambiguous *tabular.AmbiguousError) (tabular.Reading, error) {
	for {
		fmt.Fprintf(out, "%s: what does %s in column %s mean?\n  1  %s\n  2  %s\n1 or 2: ",
			ambiguous.File, ambiguous.Value, ambiguous.Column, ambiguous.Readings[0].Meaning, ambiguous.Readings[1].Meaning)
		answer, err := in.ReadString('\n')
		if err != nil {
			return tabular.Reading{}, err
		}
		switch strings.TrimSpace(answer) {
		case "1":
			return ambiguous.Readings[0], nil
		case "2":
			return ambiguous.Readings[1], nil
		}
	}
}

// explainImport adds the applicable flags to a table-exists error.
func explainImport(err error) error {
	if errors.Is(err, fileimport.ErrExists) {
		return fmt.Errorf("%w; --append adds the rows to it, --replace replaces it, --table sets another name", err)
	}
	return err
}
