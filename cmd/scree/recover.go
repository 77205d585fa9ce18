package main

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/pd"
)

// recover returns the command `scree ctl recover`, for unsafe recovery after the permanent loss of a majority.
func (f *ctlFlags) recover() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Recover from the permanent loss of placement drivers, stores or directories (unsafe)",
		Args:  cobra.NoArgs,
	}
	cmd.AddCommand(f.recoverPD(), f.recoverStores(), f.recoverOldCopy())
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
				if ids[i], err = parseStore(text); err != nil {
					return nil, err
				}
			}
			t, r, err := a.RecoverStores(ctx, ids)
			if err == nil {
				printStoreRecovery(cmd.ErrOrStderr(), r)
			}
			return t, err
		})
	cmd.Long = "Removes permanently lost stores. Regions that had a majority of their replicas there continue from the surviving\n" +
		"replicas. The most recent writes may be lost; the command prints the time of the last complete snapshot, and the\n" +
		"tables whose definition has changed since, which can lack older rows too. Run it again to see the result again.\n" +
		"Delete the directories of the lost stores: a placement driver on an older copy of its directory may admit them again,\n" +
		"and writes that they acknowledge then are lost."
	cmd.Example = "  scree ctl recover stores 4 6"
	return cmd
}

// offline returns the function of a command that changes the data directory in its argument while no process uses it.
func (f *ctlFlags) offline(do func(ctx context.Context, dir string) (*ctl.Table, error)) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) (err error) {
		print, err := tablePrinter(f.format)
		if err != nil {
			return err
		}
		lock, err := node.LockDir(args[0])
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, lock.Unlock()) }()
		t, err := do(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		return print(t, cmd.OutOrStdout())
	}
}

// recoverPD returns the command `scree ctl recover pd`. It works offline on a data directory, because the placement driver has no
// quorum.
func (f *ctlFlags) recoverPD() *cobra.Command {
	var clusterID uint64
	cmd := &cobra.Command{
		Use:   "pd DIRECTORY",
		Short: "Make a stopped placement driver the only member after the loss of a majority, or of all",
		Long: "Makes the placement driver in a data directory the only member of its cluster. Its process must be stopped, and the\n" +
			"other members must never be restarted with their data. Afterwards, start it as usual and let new members join it.\n" +
			"If all placement drivers are lost, --cluster-id creates one in an empty directory; it learns the rest from the\n" +
			"stores, which wait until all of them have been started, or given up with scree ctl recover stores.",
		Example: "  scree ctl recover pd /var/lib/scree/pd\n  scree ctl recover pd /var/lib/scree/pd --cluster-id 7723438861234567890",
		Args:    cobra.ExactArgs(1),
	}
	cmd.RunE = f.offline(func(ctx context.Context, dir string) (*ctl.Table, error) {
		dir = filepath.Join(dir, "pd")
		if !cmd.Flags().Changed("cluster-id") {
			r, err := pd.Recover(ctx, dir, slog.Default())
			row := []any{strings.Join(r.Lost, ","), formatRecordsUntil(r.Known)}
			return &ctl.Table{Columns: []string{"removed", "records_until"}, Rows: [][]any{row}}, err
		}
		if clusterID == 0 {
			return nil, errors.New("invalid cluster id 0: want the cluster_id in a store's file store-1/IDENT")
		}
		return &ctl.Table{Columns: []string{"cluster_id"}, Rows: [][]any{{clusterID}}}, pd.Recreate(ctx, dir, clusterID, slog.Default())
	})
	cmd.Flags().Uint64Var(&clusterID, "cluster-id", 0, "create a placement driver for this cluster; a store's IDENT has the id")
	return cmd
}

// recoverOldCopy returns the command `scree ctl recover old-copy`.
func (f *ctlFlags) recoverOldCopy() *cobra.Command {
	return &cobra.Command{
		Use:   "old-copy DIRECTORY",
		Short: "Let a store start once on an older copy of its directory",
		Long: "Declares an older copy of a store's data directory the current one. Writes since the copy are lost unless most of\n" +
			"each region's replicas have them. If other stores have the data, start a new store on an empty directory instead.\n" +
			"The store then waits until all other stores have been started, or given up with scree ctl recover stores.",
		Example: "  scree ctl recover old-copy /var/lib/scree/store",
		Args:    cobra.ExactArgs(1),
		RunE: f.offline(func(_ context.Context, dir string) (*ctl.Table, error) {
			stores, err := node.AcceptOldCopy(dir)
			t := &ctl.Table{Columns: []string{"accepted_store"}}
			for _, id := range stores {
				t.Rows = append(t.Rows, []any{id})
			}
			return t, err
		}),
	}
}
