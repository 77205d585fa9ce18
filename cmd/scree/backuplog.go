package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
)

// newBackupLog makes `scree backup log`.
func newBackupLog() *cobra.Command {
	f, where, o := new(clusterFlags), new(placeFlags), backup.LogOptions{}
	cmd := &cobra.Command{
		Use:   "log PLACE",
		Short: "Write all changes of a running cluster, to restore it as of any time",
		Long: "Writes a full backup, if the place has none, and then all changes as they are committed, until it is stopped. Started again it goes\n" +
			"on. scree restore PLACE --at TIME makes a cluster of the state at any time since.",
		Example: "  scree backup log /backups/shop\n  scree backup log 's3://backups/shop?endpoint=https://s3.example.com'\n" +
			"  scree restore /backups/shop --at '2026-12-22 10:15:00'",
		Args: cobra.ExactArgs(1),
	}
	f.add(cmd.Flags())
	where.add(cmd.Flags())
	cmd.Flags().DurationVar(&o.Every, "every", 5*time.Second, "how often changes are written")
	cmd.Flags().DurationVar(&o.Hold, "hold", 24*time.Hour, "for how long the log can be interrupted: the cluster keeps changes so long that are not written yet")
	cmd.Flags().BoolVar(&o.Once, "once", false, "write what has changed since the last time, and end")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if o.Every <= 0 || o.Hold <= o.Every {
			return errors.New("--every must be positive, and --hold longer")
		}
		var err error
		if o.To, err = where.open(args[0]); err != nil {
			return err
		}
		return f.use(cmd.Context(), func(ctx context.Context, c connection) error {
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
	told, changes, last := newProgress("changes up to"), int64(0), uint64(0)
	defer told.end()
	o.SafePoints, o.ClusterID, o.Release, o.Logger = c.pd, c.pd.ClusterID(), buildVersion(), slog.Default()
	o.Keyspaces, o.Progress = c.pd.Keyspaces, full.note
	o.Variables = func(ctx context.Context) (map[string]string, error) { return coordination.Variables(ctx, etcd) }
	o.Wrote = func(at uint64, n int64) {
		if last == 0 {
			full.end()
			fmt.Fprintf(out, "writing changes to %s\n", o.To)
		}
		last, changes = at, changes+n
		told.show(func() string { return fmt.Sprintf("%s: %d keys", tso.Time(at).UTC().Format(time.DateTime), changes) })
	}
	if err := backup.WriteLog(ctx, c.kv, *o); err != nil {
		return err
	}
	if last == 0 {
		return nil
	}
	told.end()
	_, err = fmt.Fprintf(out, "%s has all changes up to %s (%d keys)\n", o.To, tso.Time(last).UTC().Format(time.RFC3339Nano), changes)
	return err
}

// tempFiles is a directory for what a command cannot hold in memory.
type tempFiles string

// useTempFiles gives f a directory for temporary files, and removes it afterwards.
func useTempFiles(f func(*spill.Dir) error) (err error) {
	path, err := os.MkdirTemp("", "scree-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(path)) }()
	return f(spill.NewDir(tempFiles(path), path, 0))
}

// Create implements spill.FS.
func (t tempFiles) Create(name string) (io.WriteCloser, error) {
	return os.OpenFile(filepath.Join(string(t), name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
}

// Open implements spill.FS.
func (t tempFiles) Open(name string) (io.ReadCloser, error) {
	return os.Open(filepath.Join(string(t), name))
}

// Remove implements spill.FS.
func (t tempFiles) Remove(name string) error { return os.Remove(filepath.Join(string(t), name)) }
