package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/scree-db/scree/cmd/scree/internal/mysqlimport"
	"github.com/scree-db/scree/cmd/scree/internal/shell"
	"github.com/scree-db/scree/sql-gateway/files/fileimport"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// importFlags holds the flags of `scree import`.
type importFlags struct {
	to                   login
	database, table      string
	add, replace, dryRun bool
	rejects              string
	types                []string
	survey               tabular.Options
	migrate              migrateFlags
}

// readFlags are the flags that tabular.Options.Set parses.
var readFlags = []struct{ name, value, usage string }{
	{"encoding", "", "encoding of the file, such as windows-1251 (default: detected)"},
	{"separator", "", `field separator, such as ; or ::, where "\t" is a tab and "spaces" any run of spaces (default: detected)`},
	{"dialect", "", "quotes, backslashes and NULL: csv, tsv, escaped, outfile, copy or batch (default: detected)"},
	{"header", "auto", "whether the file has a header row: auto, yes or no"},
	{"skip-rows", "", "number of rows above the header (default: detected)"},
	{"comment", "", "prefix of the lines to leave out (default: # or //, if the line is unlike a row)"},
	{"date-order", "", "how to read 03/04/26: dmy, mdy or ymd (default: detected)"},
	{"first-year", "", "first of the hundred years that two-digit years stand for (default 1930)"},
	{"decimal", "", "decimal separator: . or , (default: detected)"},
	{"axis-order", "", "order of WKT and WKB for SRID 4326: long-lat or lat-long (default: detected)"},
	{"sheet", "", "name or number of the workbook's sheet (default: the only one)"},
	{"json-path", "", "array of rows within a JSON object, such as data.results (default: the only one)"},
	{"member", "", "file within a zip archive; * and ? select several"},
}

// newImport returns the command `scree import`.
func newImport() *cobra.Command {
	f := new(importFlags)
	cmd := &cobra.Command{
		Use:   "import FILE... | mysql://USER@HOST/DATABASE",
		Short: "Import a CSV, JSON, xlsx, Parquet or Arrow file, an SQL dump, or a running MySQL database",
		Long: "Infers the schema of a data file, creates a table and loads the rows. Several files are loaded into one table. The\n" +
			"separator, encoding, column names and types are detected from the whole file, which may be compressed with gzip, zstd,\n" +
			"bzip2 or xz. Every cell is in the table, or the output says what was left out and why.\n" +
			"Files may be in S3-compatible storage; credentials come from the usual environment variables or from the URL.\n" +
			"Files whose names end in .sql, or .sql.gz and the like, are executed as SQL statements. They are parsed first, and refused\n" +
			"if they are not in MySQL's dialect, or change another database than the one that --database names.\n\n" +
			"From a running MySQL or MariaDB server, a consistent snapshot of the databases is copied. The cluster then replicates\n" +
			"from the server's binary log until --switch. With --standby, it follows a whole Scree cluster, and is read-only.\n" +
			"The source's password is read from the environment variable " + mysqlimport.PasswordVariable + ".",
		Example: "  scree import people.csv\n  scree import --dry-run people.csv\n" +
			"  scree import --type zip=TEXT --sheet Staff people.xlsx\n" +
			"  curl -s http://127.0.0.1:8000/people.json | scree import --table people -\n" +
			"  scree import -D shop --table sales sales-2025.csv.gz sales-2026.csv.gz\n" +
			"  scree import 's3://bucket/sales/*.parquet'\n  scree import -D shop shop.sql.gz\n" +
			"  scree import mysql://root@db.example/shop\n  scree import --standby mysql://standby@a.example:4000",
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if isServer(args[0]) {
				return explainSourceLogin(f.migrate.run(cmd, &f.to, args))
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
	flags.BoolVar(&f.survey.AllText, "all-text", false, "make every column text, with the cells as the file has them")
	flags.StringArrayVar(&f.types, "type", nil, "type of one column, such as zip=TEXT; may be repeated")
	flags.BoolVar(&f.survey.KeepRows, "keep-rows", false, "keep totals, notes and empty rows, and add columns for wider rows")
	flags.StringVar(&f.rejects, "rejects", "", "skip bad rows, and write them with their line numbers and reasons to this CSV file")
	for _, flag := range readFlags {
		flags.String(flag.name, flag.value, flag.usage)
	}
	return cmd
}

// options validates the flags and converts them to import options.
func (f *importFlags) options(flags *pflag.FlagSet) (o fileimport.Options, err error) {
	o = fileimport.Options{Database: f.database, Table: f.table, Survey: f.survey}
	o.Survey.SkipBadRows = f.rejects != ""
	switch {
	case f.add && f.replace:
		return o, errors.New("--append and --replace are mutually exclusive")
	case f.add:
		o.Mode = fileimport.Append
	case f.replace:
		o.Mode = fileimport.Replace
	}
	for _, flag := range readFlags {
		if value := flags.Lookup(flag.name).Value.String(); value != "" {
			err = errors.Join(err, o.Survey.Set(flag.name, value))
		}
	}
	for _, value := range f.types {
		err = errors.Join(err, o.Survey.Set("type", value))
	}
	return o, err
}

func (f *importFlags) run(cmd *cobra.Command, paths []string) (err error) {
	if slices.ContainsFunc(paths, isDump) {
		return f.runDumps(cmd, paths)
	}
	o, err := f.options(cmd.Flags())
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
	if !f.dryRun {
		if o.Server, err = f.to.config(cmd.Context()); err != nil {
			return err
		}
		o.Server.DBName = "" // the database may not exist yet
	}
	scanning, read := newBar("read", sources.size())
	o.Survey.Read = read
	r, err := planImport(cmd, &o)
	scanning.end()
	if err != nil {
		return explainLogin(err)
	}
	if f.rejects != "" {
		if err := writeRejects(cmd.Context(), f.rejects, r.Table); err != nil {
			return fmt.Errorf("--rejects: %w", err)
		}
	}
	out := cmd.OutOrStdout()
	if f.dryRun {
		for _, finding := range r.Findings {
			fmt.Fprintln(out, "--", strings.ReplaceAll(finding, "\n", " "))
		}
		_, err := fmt.Fprintf(out, "-- %d rows\n%s;\n", r.Rows, r.Statement)
		return err
	}
	loading, done := newBar("loaded", sources.size())
	o.Loaded = done
	o.Warn = func(message string) { r.Findings = append(r.Findings, message) }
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
	err = shell.Run(cmd.Context(), shell.Options{Server: o.Server, Execute: r.FirstRows(), Out: out, Err: cmd.ErrOrStderr()})
	if err != nil { // a failed command would be repeated
		fmt.Fprintln(cmd.ErrOrStderr(), "the import is complete, but its first rows cannot be shown:", err)
	}
	return nil
}

// writeRejects writes the lines that an import leaves out. It overwrites only an earlier file of this kind, because the flag takes
// the first input as its value in `--rejects *.csv`.
func writeRejects(ctx context.Context, path string, t *tabular.Table) error {
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Size() > 0 {
		old, err := os.Open(path)
		if err != nil {
			return err
		}
		start, err := io.ReadAll(io.LimitReader(old, int64(len(tabular.RejectsHeader))))
		if err = errors.Join(err, old.Close()); err != nil {
			return err
		} else if string(start) != tabular.RejectsHeader {
			return fmt.Errorf("%s exists and is not a file of rejected rows", path)
		}
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(t.WriteRejects(ctx, file), file.Close())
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

// planImport infers the schema of the files. It asks about what is ambiguous if standard input is a terminal.
func planImport(cmd *cobra.Command, o *fileimport.Options) (*fileimport.Result, error) {
	answers := bufio.NewReader(os.Stdin)
	for {
		r, err := fileimport.Plan(cmd.Context(), *o)
		var ambiguous *tabular.AmbiguousError
		if !errors.As(err, &ambiguous) || !term.IsTerminal(int(os.Stdin.Fd())) {
			return r, err
		}
		chosen, answerErr := promptReading(os.Stderr, answers, ambiguous)
		if answerErr != nil {
			return nil, errors.Join(err, answerErr)
		}
		if err := o.Survey.Set(ambiguous.Option, chosen.Value); err != nil {
			return nil, err
		}
	}
}

// promptReading asks the user to choose one of the ways to read an ambiguous file.
func promptReading(out io.Writer, in *bufio.Reader, ambiguous *tabular.AmbiguousError) (tabular.Reading, error) {
	for {
		fmt.Fprintln(out, ambiguous.Question)
		for i, r := range ambiguous.Readings {
			fmt.Fprintf(out, "  %d  %s\n", i+1, r.Meaning)
		}
		fmt.Fprint(out, "Number: ")
		answer, err := in.ReadString('\n')
		if err != nil {
			return tabular.Reading{}, err
		}
		if n, err := strconv.Atoi(strings.TrimSpace(answer)); err == nil && n >= 1 && n <= len(ambiguous.Readings) {
			return ambiguous.Readings[n-1], nil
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
