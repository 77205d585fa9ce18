package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
)

// newBackupVerify returns the command `scree backup verify`.
func newBackupVerify() *cobra.Command {
	location := new(locationFlags)
	cmd := &cobra.Command{
		Use:   "verify LOCATION",
		Short: "Verify full and log backups without restoring them",
		Long: "Lists the backups at a location and the restorable time ranges, then reads every file. Fails with a list of all\n" +
			"corrupt, missing or incomplete files. Does not need a cluster.",
		Example: "  scree backup verify /backups/shop",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			store, err := location.open(args[0])
			if err != nil {
				return err
			}
			return verify(cmd.Context(), store, cmd.OutOrStdout())
		},
	}
	location.add(cmd.Flags())
	return cmd
}

func verify(ctx context.Context, store objectstore.Store, out io.Writer) error {
	c, err := backup.Inspect(ctx, store)
	if err != nil {
		return err
	}
	for _, f := range c.Full {
		pairs, bytes := f.Size()
		fmt.Fprintf(out, "full backup of %s: %d keys (%s), release %s\n",
			f.Time.Format(time.RFC3339), pairs, formatSize(bytes), f.Release)
	}
	for _, r := range c.Ranges() {
		if r.To.After(r.From) {
			fmt.Fprintf(out, "any time from %s to %s can be restored\n", r.From.Format(time.RFC3339Nano), r.To.Format(time.RFC3339Nano))
		}
	}
	for _, r := range c.Interruptions() {
		fmt.Fprintf(out, "there is no log between %s and %s\n", r.From.Format(time.RFC3339Nano), r.To.Format(time.RFC3339Nano))
	}
	printWarnings(out, c.Warnings())
	meter := newProgress("read")
	err = c.Verify(ctx, meter.showKeys)
	meter.end()
	if err != nil {
		return err
	}
	if len(c.Full) == 0 {
		return fmt.Errorf("%s has no backup", store)
	}
	_, err = fmt.Fprintln(out, "all files are complete and undamaged")
	return err
}
