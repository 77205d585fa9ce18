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

// recover is the command for when a majority is lost for good.
func (f *ctlFlags) recover() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Go on without a majority of the placement drivers or stores, which is lost for good",
		Args:  cobra.NoArgs,
	}
	cmd.AddCommand(f.recoverPD(), f.recoverStores())
	return cmd
}

// recoverStores works through the placement driver.
func (f *ctlFlags) recoverStores() *cobra.Command {
	var cmd *cobra.Command
	cmd = f.command("stores ID...", "Go on without stores that are lost for good, and had most replicas of some regions", cobra.MinimumNArgs(1),
		func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
			ids := make([]uint64, len(args))
			for i, text := range args {
				var err error
				if ids[i], err = strconv.ParseUint(text, 10, 64); err != nil {
					return nil, fmt.Errorf("store %q: want an id, as scree ctl stores lists them", text)
				}
			}
			return a.RecoverStores(ctx, ids, func(r ctl.Recovery) { tellRecovery(cmd.ErrOrStderr(), r) })
		})
	cmd.Long = "Gives up stores that are lost for good. Where they had most replicas of a region, the others go on with what they have. The last changes\n" +
		"before the loss may be missing: the command says up to which time nothing is. The stores must never come back with their data."
	cmd.Example = "  scree ctl recover stores 4 6"
	return cmd
}

func tellRecovery(out io.Writer, r ctl.Recovery) {
	switch {
	case len(r.Missing) > 0:
		fmt.Fprintf(out, "waiting for stores %v, which may have some of the regions: start them, or give them up as well\n", r.Missing)
	case r.Regions == 0:
		fmt.Fprintln(out, "no region has lost the majority of its replicas")
	case r.Complete == 0:
		fmt.Fprintf(out, "%d regions have lost the majority of their replicas. The last changes before the loss may be missing\n", r.Regions)
	default:
		at := ctl.FormatTS(r.Complete)
		fmt.Fprintf(out, "%d regions have lost the majority of their replicas. Nothing from before %s UTC is missing in those that are kept.\n"+
			"For a day, this has all tables as they were then: scree backup DIRECTORY --at '%s'\n", r.Regions, at, at)
	}
}

// recoverPD works on a data directory, as no placement driver can answer.
func (f *ctlFlags) recoverPD() *cobra.Command {
	return &cobra.Command{
		Use:   "pd DIRECTORY",
		Short: "Make a stopped placement driver the only one, as most others are lost",
		Long: "Makes the placement driver with a data directory the only one of its cluster. Its process has to be stopped, and those of the\n" +
			"others must never come back with their data. Afterwards start it as before, and have new ones join it.",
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
			return printRecovery(print, cmd.OutOrStdout(), r)
		},
	}
}

func printRecovery(print func(*ctl.Table, io.Writer) error, out io.Writer, r pd.Recovery) error {
	t := &ctl.Table{Columns: []string{"removed", "records_until"}}
	t.Rows = append(t.Rows, []any{strings.Join(r.Lost, ","), r.Known.UTC().Format(time.DateTime)})
	return print(t, out)
}
