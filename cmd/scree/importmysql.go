package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/scree-db/scree/cmd/scree/internal/mysqlimport"
)

// migrateFlags holds the flags of `scree import` that apply to a running MySQL or MariaDB server.
type migrateFlags struct {
	once, verify, cutover, noUsers bool
	standby, force                 bool
	connections                    int
	since                          string
}

func (m *migrateFlags) add(f *pflag.FlagSet) {
	f.BoolVar(&m.once, "once", false, "mysql://: copy the databases without replicating afterwards")
	f.BoolVar(&m.verify, "verify", false, "mysql://: compare the objects and rows of source and target instead of copying them")
	f.BoolVar(&m.cutover, "switch", false, "mysql://: make the source read-only and stop replication once caught up")
	f.BoolVar(&m.standby, "standby", false, "mysql://: make the cluster a read-only standby of another Scree cluster")
	f.BoolVar(&m.force, "force", false, "mysql://: with --switch, make a standby writable although its source is lost")
	f.StringVar(&m.since, "writes-since", "", "mysql://: list the source's changes since this position, which --switch prints")
	f.BoolVar(&m.noUsers, "no-users", false, "mysql://: skip accounts and their privileges")
	f.IntVar(&m.connections, "connections", 4, "mysql://: number of tables to copy concurrently")
}

// isServer reports whether an argument of `scree import` is a server URL rather than a file.
func isServer(arg string) bool {
	return strings.HasPrefix(arg, "mysql://") || strings.HasPrefix(arg, "mariadb://")
}

// explainSourceLogin adds a hint to a missing-password error, which may be from either server.
func explainSourceLogin(err error) error {
	if lacksPassword(err) {
		return fmt.Errorf("%w; the source's password belongs in %s", err, mysqlimport.PasswordVariable)
	}
	return err
}

// run copies, verifies or cuts over the databases of a running server.
func (m *migrateFlags) run(cmd *cobra.Command, to *login, args []string) error {
	if len(args) != 1 {
		return errors.New("expected exactly one server URL")
	}
	if m.verify && m.cutover || m.once && (m.verify || m.cutover) {
		return errors.New("--once, --verify and --switch are mutually exclusive")
	}
	if m.since != "" && (m.once || m.verify || m.cutover) {
		return errors.New("--writes-since excludes --once, --verify and --switch")
	}
	if m.standby && (m.once || m.verify || m.cutover || m.noUsers || m.since != "") {
		return errors.New("--standby excludes --once, --verify, --switch, --no-users and --writes-since")
	}
	if m.force && !m.cutover {
		return errors.New("--force needs --switch")
	}
	source, err := mysqlimport.ParseURL(args[0])
	if err != nil {
		return err
	}
	if m.since != "" {
		return m.listLateWrites(cmd, source)
	}
	o := mysqlimport.Options{Source: source, Connections: m.connections, Users: !m.noUsers, Follow: !m.once}
	if o.Server, err = to.config(cmd.Context()); err != nil {
		return err
	}
	switch {
	case m.verify:
		return m.compare(cmd, o)
	case m.force:
		return m.forceSwitch(cmd, o)
	case m.cutover:
		return m.switchOver(cmd, o)
	}
	return explainLogin(m.copy(cmd, o))
}

func (m *migrateFlags) copy(cmd *cobra.Command, o mysqlimport.Options) error {
	out := cmd.OutOrStdout()
	copied := newProgress("copied")
	o.Progress = func(done, total int64) { copied.show(func() string { return bar(done, total) }) }
	begin := time.Now()
	run := mysqlimport.Copy
	if m.standby {
		run = mysqlimport.BecomeStandby
	}
	r, err := run(cmd.Context(), o)
	copied.end()
	if r == nil {
		return err
	}
	if len(r.Databases) > 0 {
		fmt.Fprintf(out, "Copied %d tables with %d rows of %s in %s.\n",
			r.Tables, r.Rows, strings.Join(r.Databases, ", "), time.Since(begin).Round(time.Millisecond))
	}
	for _, note := range r.Notes {
		fmt.Fprintln(out, note)
	}
	if err == nil && m.standby {
		fmt.Fprintln(out, "The cluster is a read-only standby, and has caught up with its source.")
	} else if err == nil && o.Follow {
		err = m.follow(cmd, o, r.Channel)
	}
	for _, p := range r.Problems {
		fmt.Fprintf(out, "Not copied: %s\n", p)
	}
	if len(r.Problems) > 0 {
		err = errors.Join(err, errors.New("the copy is incomplete: see the lines that begin with \"Not copied\""))
	}
	return err
}

func (m *migrateFlags) follow(cmd *cobra.Command, o mysqlimport.Options, channel string) error {
	behind := newProgress("following:")
	err := mysqlimport.CatchUp(cmd.Context(), o, channel, func(l mysqlimport.Lag) {
		behind.show(func() string { return l.Behind.String() + " behind" })
	})
	behind.end()
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(cmd.OutOrStdout(),
		"The cluster follows the source. Compare both with --verify, and move the applications with --switch.")
	return err
}

func (m *migrateFlags) compare(cmd *cobra.Command, o mysqlimport.Options) error {
	c, err := mysqlimport.Verify(cmd.Context(), o)
	if err != nil {
		return explainLogin(err)
	}
	out := cmd.OutOrStdout()
	for _, what := range c.NotCompared {
		fmt.Fprintf(out, "Not compared: %s.\n", what)
	}
	for _, d := range c.Differences {
		fmt.Fprintln(out, d)
	}
	if len(c.Differences) > 0 {
		return errors.New("the objects listed above differ or could not be compared")
	}
	_, err = fmt.Fprintf(out, "All %d tables are equal.\n", c.Tables)
	return err
}

func (m *migrateFlags) switchOver(cmd *cobra.Command, o mysqlimport.Options) error {
	o.EventWait = 10 * time.Second
	c, err := mysqlimport.Switch(cmd.Context(), o)
	if err != nil {
		return explainLogin(err)
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "The cluster has caught up; writes were blocked for %s. The source stays read-only.\n"+
		"No rows were compared. To compare them, use --verify in place of --switch before anything writes to the cluster.\n",
		c.Paused.Round(time.Millisecond))
	if c.Reversible {
		fmt.Fprintln(cmd.OutOrStdout(), "The source can now follow this cluster without a copy: run --standby there.")
	}
	for _, w := range c.ChannelWarnings {
		fmt.Fprintf(cmd.ErrOrStderr(), "Warning: %s.\n", w)
	}
	if c.Warning != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "Warning: %s. To find such writes, use --writes-since %s in place of --switch.\n",
			c.Warning, c.End)
	}
	return err
}

func (m *migrateFlags) forceSwitch(cmd *cobra.Command, o mysqlimport.Options) error {
	f, err := mysqlimport.ForceSwitch(cmd.Context(), o)
	if f == nil {
		return explainLogin(err)
	}
	out := cmd.OutOrStdout()
	if err == nil {
		fmt.Fprintln(out, "The cluster accepts writes, and no longer follows its source.")
	}
	if f.State != "" {
		fmt.Fprintf(out, "%s.\n", f.State)
	}
	missing := "Later transactions of the source may be missing. To list them"
	if f.Complete {
		missing = "The source is read-only, and none of its transactions is missing. To check that later"
	}
	fmt.Fprintf(out, "%s, use in place of --switch --force:\n--writes-since %s\n", missing, f.GTIDs)
	for _, w := range f.Warnings {
		fmt.Fprintf(cmd.ErrOrStderr(), "Warning: %s.\n", w)
	}
	return err
}

func (m *migrateFlags) listLateWrites(cmd *cobra.Command, source *mysqlimport.Source) error {
	late, err := mysqlimport.WritesSince(cmd.Context(), source, m.since)
	if err != nil {
		return err
	}
	if late.Transactions > 0 {
		fmt.Fprintf(cmd.OutOrStdout(), "Later transactions at the source: %d (%s)\n", late.Transactions, late.GTIDs)
	}
	for _, w := range late.Changes {
		fmt.Fprintf(cmd.OutOrStdout(), "Changed at the source: %s\n", w)
	}
	if len(late.Changes) > 0 {
		return fmt.Errorf("the source has been written since %s", m.since)
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "The source has logged no change of these databases since %s.\n", m.since)
	return err
}
