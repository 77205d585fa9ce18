package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
)

// newBackupLog returns the command `scree backup log`.
func newBackupLog() *cobra.Command {
	f, location, o := new(clusterFlags), new(locationFlags), backup.LogOptions{}
	cmd := &cobra.Command{
		Use:   "log LOCATION",
		Short: "Continuously back up changes for point-in-time recovery",
		Long: "Writes a full backup if the location has none, then writes committed changes until it is stopped. It resumes when\n" +
			"restarted. `scree restore LOCATION --at TIME` restores the state at any time since the full backup.",
		Example: "  scree backup log /backups/shop\n  scree backup log 's3://backups/shop?endpoint=https://s3.example.com'\n" +
			"  scree restore /backups/shop --at '2026-12-22 10:15:00'",
		Args: cobra.ExactArgs(1),
	}
	f.add(cmd.Flags())
	location.add(cmd.Flags())
	where := new(dispatchFlag)
	where.add(cmd.Flags())
	cmd.Flags().DurationVar(&o.Every, "every", 5*time.Second, "interval between writes of changes")
	cmd.Flags().DurationVar(&o.Hold, "hold", 24*time.Hour,
		"how long the cluster retains changes that are not backed up yet, which limits interruptions of the log")
	cmd.Flags().BoolVar(&o.Once, "once", false, "write the changes since the last run, then exit")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if o.Every <= 0 || o.Hold <= o.Every {
			return errors.New("--every must be positive, and --hold must be longer than --every")
		}
		var err error
		if o.To, err = location.open(args[0]); err != nil {
			return err
		}
		return f.use(cmd.Context(), func(ctx context.Context, c connection) error {
			o.Dispatch = where.dispatch(c, cmd.ErrOrStderr())
			return writeLog(ctx, c, &o, cmd.OutOrStdout())
		})
	}
	return cmd
}

func writeLog(ctx context.Context, c connection, o *backup.LogOptions, out io.Writer) error {
	etcd, err := c.pd.Etcd()
	if err != nil {
		return err
	}
	defer etcd.Close()
	full := newProgress("backed up")
	meter, changes, last := newProgress("changes up to"), int64(0), uint64(0)
	defer meter.end()
	o.SafePoints, o.ClusterID, o.Release, o.Logger = c.pd, c.pd.ClusterID(), buildVersion(), slog.Default()
	o.Origin, o.Keyspaces, o.Progress = backupOrigin(c.pd), c.pd.Keyspaces, full.showKeys
	o.Variables = func(ctx context.Context) (map[string]string, error) { return coordination.Variables(ctx, etcd) }
	o.HistoryID = func(ctx context.Context) (string, error) { return coordination.HistoryID(ctx, etcd) }
	o.Wrote = func(at uint64, n int64) {
		if last == 0 {
			full.end()
			fmt.Fprintf(out, "writing changes to %s\n", o.To)
		}
		last, changes = at, changes+n
		meter.show(func() string { return fmt.Sprintf("%s: %d keys", tso.Time(at).UTC().Format(time.DateTime), changes) })
	}
	if err := backup.WriteLog(ctx, c.kv, *o); err != nil {
		return err
	}
	if last == 0 {
		return nil
	}
	meter.end()
	_, err = fmt.Fprintf(out, "%s has all changes up to %s (%d keys)\n", o.To, tso.Time(last).UTC().Format(time.RFC3339Nano), changes)
	return err
}

// useTempFiles calls f with a temporary spill directory, and removes the directory afterwards.
func useTempFiles(f func(*spill.Dir) error) (err error) {
	path, err := os.MkdirTemp("", "scree-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(path)) }()
	dir, err := node.OpenSpill(path, nil, 0)
	if err != nil {
		return err
	}
	return f(dir)
}
