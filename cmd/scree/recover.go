package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/internal/cli/ctl"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/pd"
)

// recover returns the command `scree ctl recover`, for unsafe recovery after the permanent loss of a majority.
func (f *ctlFlags) recover() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Recover from the permanent loss of a majority of placement drivers or stores (unsafe)",
		Args:  cobra.NoArgs,
	}
	cmd.AddCommand(f.recoverPD(), f.recoverStores())
	return cmd
}

// recoverStores returns the command `scree ctl recover stores`, which needs a running placement driver.
func (f *ctlFlags) recoverStores() *cobra.Command {
	var cmd *cobra.Command
	cmd = f.command("stores ID...", "Recover regions whose majority was on permanently lost stores", cobra.MinimumNArgs(1),
		func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
			ids := make([]uint64, len(args))
			for i, text := range args {
				var err error
				if ids[i], err = strconv.ParseUint(text, 10, 64); err != nil {
					return nil, fmt.Errorf("invalid store %q: want an id listed by scree ctl stores", text)
				}
			}
			return a.RecoverStores(ctx, ids, func(r ctl.Recovery) { printStoreRecovery(cmd.ErrOrStderr(), r) })
		})
	cmd.Long = "Removes permanently lost stores. Regions that had a majority of their replicas there continue from the surviving\n" +
		"replicas. The most recent writes may be lost; the command prints the time up to which the data is complete.\n" +
		"The lost stores must never be restarted with their data."
	cmd.Example = "  scree ctl recover stores 4 6"
	return cmd
}

func printStoreRecovery(out io.Writer, r ctl.Recovery) {
	switch {
	case len(r.Missing) > 0:
		fmt.Fprintf(out, "waiting for stores %v, which may hold affected regions: start them, or list them as lost too\n", r.Missing)
	case r.Regions == 0:
		fmt.Fprintln(out, "no region has lost the majority of its replicas")
	case r.Complete == 0:
		fmt.Fprintf(out, "%d regions have lost the majority of their replicas. The most recent writes may be missing\n", r.Regions)
	default:
		at := ctl.FormatTS(r.Complete)
		fmt.Fprintf(out, "%d regions have lost the majority of their replicas. "+
			"Nothing from before %s UTC is missing in those that are kept.\n"+
			"For a day, this has all tables as they were then: scree backup DIRECTORY --at '%s'\n", r.Regions, at, at)
	}
}

// recoverPD returns the command `scree ctl recover pd`. It works offline on a data directory, because the placement driver has no
// quorum.
func (f *ctlFlags) recoverPD() *cobra.Command {
	return &cobra.Command{
		Use:   "pd DIRECTORY",
		Short: "Make a stopped placement driver the only member after the loss of a majority",
		Long: "Makes the placement driver in a data directory the only member of its cluster. Its process must be stopped, and the\n" +
			"other members must never be restarted with their data. Afterwards, start it as usual and let new members join it.",
		Example: "  scree ctl recover pd /var/lib/scree/pd",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			print, err := tablePrinter(f.format)
			if err != nil {
				return err
			}
			lock, err := node.LockDir(args[0])
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, lock.Unlock()) }()
			r, err := pd.Recover(cmd.Context(), filepath.Join(args[0], "pd"), slog.Default())
			if err != nil {
				return err
			}
			return printPDRecovery(print, cmd.OutOrStdout(), r)
		},
	}
}

func printPDRecovery(print func(*ctl.Table, io.Writer) error, out io.Writer, r pd.Recovery) error {
	t := &ctl.Table{Columns: []string{"removed", "records_until"}}
	t.Rows = append(t.Rows, []any{strings.Join(r.Lost, ","), r.Known.UTC().Format(time.DateTime)})
	return print(t, out)
}
