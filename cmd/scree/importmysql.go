package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/scree-db/scree/internal/cli/mysqlimport"
)

// moveFlags are those of `scree import` that are for running servers.
type moveFlags struct {
	once, verify, change, noUsers bool
	connections                   int
}

func (m *moveFlags) add(f *pflag.FlagSet) {
	f.BoolVar(&m.once, "once", false, "mysql://: copy the databases, and do not follow the source afterwards")
	f.BoolVar(&m.verify, "verify", false, "mysql://: compare all rows of both sides instead of copying them")
	f.BoolVar(&m.change, "switch", false, "mysql://: make the source read-only, and end the replication when the cluster has everything")
	f.BoolVar(&m.noUsers, "no-users", false, "mysql://: leave out accounts and their privileges")
	f.IntVar(&m.connections, "connections", 4, "mysql://: number of tables that are copied at a time")
}

// isServer reports whether an argument of `scree import` is a server, and not a file.
func isServer(arg string) bool {
	return strings.HasPrefix(arg, "mysql://") || strings.HasPrefix(arg, "mariadb://")
}

// move copies, compares or switches the databases of a running server.
func (m *moveFlags) move(cmd *cobra.Command, to *login, args []string) error {
	if len(args) != 1 {
		return errors.New("want one server")
	}
	if m.verify && m.change || m.once && (m.verify || m.change) {
		return errors.New("--once, --verify and --switch exclude each other")
	}
	source, err := mysqlimport.ParseURL(args[0])
	if err != nil {
		return err
	}
	o := mysqlimport.Options{Source: source, Connections: m.connections, Users: !m.noUsers, Follow: !m.once}
	if o.Server, err = to.config(cmd.Context()); err != nil {
		return err
	}
	switch {
	case m.verify:
		return m.compare(cmd, o)
	case m.change:
		paused, err := mysqlimport.Switch(cmd.Context(), o)
		if err == nil {
			fmt.Fprintf(cmd.OutOrStdout(), "The cluster has everything; nobody could write for %s. The source stays read-only.\n", paused.Round(time.Millisecond))
		}
		return explainLogin(err)
	}
	return explainLogin(m.copy(cmd, o))
}

func (m *moveFlags) copy(cmd *cobra.Command, o mysqlimport.Options) error {
	out := cmd.OutOrStdout()
	copied := newProgress("copied")
	o.Progress = func(done, total int64) { copied.show(func() string { return bar(done, total) }) }
	begin := time.Now()
	r, err := mysqlimport.Copy(cmd.Context(), o)
	copied.end()
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "Copied %d tables with %d rows of %s in %s.\n", r.Tables, r.Rows, strings.Join(r.Databases, ", "), time.Since(begin).Round(time.Millisecond))
	for _, p := range r.Problems {
		fmt.Fprintf(out, "Not copied: %s\n", p)
	}
	if !o.Follow {
		return nil
	}
	behind := newProgress("following:")
	err = mysqlimport.CatchUp(cmd.Context(), o, r.Channel, func(l mysqlimport.Lag) { behind.show(func() string { return l.Behind.String() + " behind" }) })
	behind.end()
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(out, "The cluster follows the source. Compare both with --verify, and move the applications with --switch.")
	return err
}

func (m *moveFlags) compare(cmd *cobra.Command, o mysqlimport.Options) error {
	list, err := mysqlimport.Verify(cmd.Context(), o)
	if err != nil {
		return explainLogin(err)
	}
	out, different := cmd.OutOrStdout(), 0
	for _, c := range list {
		if c.Source != c.Here {
			different++
			fmt.Fprintf(out, "%s differs: %d rows with sum %016x at the source, %d with %016x here\n", c.Table, c.Source.Rows, c.Source.Hash, c.Here.Rows, c.Here.Hash)
		}
	}
	if different > 0 {
		return fmt.Errorf("%d of %d tables differ", different, len(list))
	}
	_, err = fmt.Fprintf(out, "All %d tables are equal.\n", len(list))
	return err
}
