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

// newBackupVerify makes `scree backup verify`.
func newBackupVerify() *cobra.Command {
	where := new(placeFlags)
	cmd := &cobra.Command{
		Use:   "verify PLACE",
		Short: "Read backups and logs of changes to their end, without restoring them",
		Long: "Lists the backups of a place and the times that can be restored from it, and reads all files. Ends with an error that names everything\n" +
			"that is damaged, missing or incomplete. Needs no cluster.",
		Example: "  scree backup verify /backups/shop",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			place, err := where.open(args[0])
			if err != nil {
				return err
			}
			return verify(cmd.Context(), place, cmd.OutOrStdout())
		},
	}
	where.add(cmd.Flags())
	return cmd
}

func verify(ctx context.Context, place objectstore.Store, out io.Writer) error {
	c, err := backup.Inspect(ctx, place)
	if err != nil {
		return err
	}
	for _, f := range c.Full {
		pairs, bytes := f.Size()
		fmt.Fprintf(out, "full backup of %s: %d keys (%s), release %s\n", f.Time.Format(time.RFC3339), pairs, sizeOf(bytes), f.Release)
	}
	for _, r := range c.Ranges() {
		if r.To.After(r.From) {
			fmt.Fprintf(out, "any time from %s to %s can be restored\n", r.From.Format(time.RFC3339Nano), r.To.Format(time.RFC3339Nano))
		}
	}
	told := newProgress("read")
	err = c.Verify(ctx, told.note)
	told.end()
	if err != nil {
		return err
	}
	if len(c.Full) == 0 {
		return fmt.Errorf("%s has no backup", place)
	}
	_, err = fmt.Fprintln(out, "all files are complete and undamaged")
	return err
}
