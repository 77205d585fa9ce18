package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/shell"
	"github.com/scree-db/scree/codec/arrowtype"
)

// newSQLCommand makes `scree sql`.
func newSQLCommand() *cobra.Command {
	var to login
	var db, format string
	var decimal128 bool
	o := shell.Options{In: os.Stdin, Out: os.Stdout, Err: os.Stderr, HistoryFile: shell.DefaultHistoryFile()}
	cmd := &cobra.Command{
		Use:   "sql [DATABASE] [STATEMENTS]",
		Short: "Run SQL statements against a gateway",
		Long: "Runs the statements given as an argument, with -e or on standard input, or opens an interactive shell on a terminal. An\n" +
			"argument with a space in it is a statement, any other one the database, as for MySQL's client. Standard input may be a dump\n" +
			"that is compressed by gzip or zstd.",
		Example: "  scree sql\n  scree sql 'SHOW DATABASES'\n  scree sql test < script.sql\n  scree sql test 'SELECT * FROM people' --format parquet > people.parquet",
		Args:    cobra.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := sqlArguments(args, &db, &o.Execute); err != nil {
				return err
			}
			if o.Format = shell.Format(format); format != "" && !slices.Contains(shell.Formats, o.Format) {
				return fmt.Errorf("unknown format %q: want %s", format, formatNames())
			}
			if o.Spreadsheet && o.Format != shell.CSV {
				return errors.New("--spreadsheet needs --format csv")
			}
			if decimal128 && o.Format != shell.Parquet {
				return errors.New("--decimal128 needs --format parquet")
			}
			if cmd.Flags().Changed("decimal128") {
				o.Decimals = arrowtype.NarrowingOf(&decimal128)
			}
			if o.Server, err = to.config(cmd.Context()); err != nil {
				return err
			}
			o.Server.DBName = db
			return explainLogin(shell.Run(cmd.Context(), o))
		},
	}
	f := cmd.Flags()
	f.StringVarP(&o.Execute, "execute", "e", "", "statements to run")
	to.add(f)
	f.StringVarP(&db, "database", "D", "", "default database")
	f.StringVar(&format, "format", "", "form of results: "+formatNames()+" (default table)")
	f.BoolVarP(&o.Batch, "batch", "B", false, "print rows as tab-separated values")
	f.BoolVarP(&o.Raw, "raw", "r", false, "with --batch, print values without escaping")
	f.BoolVarP(&o.NoNames, "skip-column-names", "N", false, "with --batch, omit the column names")
	f.BoolVar(&o.Spreadsheet, "spreadsheet", false, "with --format csv, put ' before text that begins with =, +, - or @")
	f.BoolVar(&decimal128, "decimal128", false,
		"with --format parquet, limit all decimals to 38 digits, or with =false none (default: computed ones that fit)")
	f.BoolVarP(&o.Force, "force", "f", false, "continue after a statement fails")
	return cmd
}

func formatNames() string {
	names := make([]string, len(shell.Formats))
	for i, f := range shell.Formats {
		names[i] = string(f)
	}
	return strings.Join(names, ", ")
}

// sqlArguments tells a database from statements: those have spaces.
func sqlArguments(args []string, database, statements *string) error {
	for _, arg := range args {
		to := database
		if strings.ContainsAny(strings.TrimSpace(arg), " \t\n") {
			to = statements
		}
		if *to != "" {
			return errors.New("want at most one database and one argument with statements; quote the statements")
		}
		*to = arg
	}
	return nil
}
