package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/storage/kvclient"
)

func newBackup() *cobra.Command {
	f, where, at := new(clusterFlags), new(placeFlags), ""
	cmd := &cobra.Command{
		Use:   "backup PLACE",
		Short: "Back up all tables and users of a running cluster",
		Long: "Writes all tables, users and global variables, and the keys of TiKV clients, to a new directory or to object storage (s3://BUCKET/PREFIX), as they are at the\n" +
			"moment of the call. Clients go on meanwhile. Files are encrypted with --key-file only.",
		Example: "  scree backup /backups/2026-12-22\n  scree backup 's3://backups/2026-12-22?endpoint=https://s3.example.com'\n" +
			"  scree backup /backups/before --at '2026-12-22 04:40:00'",
		Args: cobra.ExactArgs(1),
	}
	f.add(cmd.Flags())
	where.add(cmd.Flags())
	cmd.AddCommand(newBackupLog(), newBackupVerify())
	cmd.Flags().StringVar(&at, "at", "", "time (UTC) or timestamp of the past to back up, which garbage collection has not passed")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ts, err := parseAt(at)
		if err != nil {
			return err
		}
		to, err := where.open(args[0])
		if err != nil {
			return err
		}
		return f.use(cmd.Context(), func(ctx context.Context, c connection) error {
			return backUp(ctx, c.pd, c.kv, ts, to, cmd.OutOrStdout())
		})
	}
	return cmd
}

// parseAt reads a time as `scree ctl` prints it, or a timestamp; 0 if there is none.
func parseAt(text string) (ts uint64, err error) {
	if text == "" {
		return 0, nil
	}
	if ts, err := strconv.ParseUint(text, 10, 64); err == nil {
		return ts, nil
	}
	for _, layout := range []string{time.DateTime, time.RFC3339} {
		if at, err := time.Parse(layout, text); err == nil {
			return tso.Compose(at.UnixMilli(), 0), nil
		}
	}
	return 0, fmt.Errorf("time %q: want it as 2026-12-22 04:40:00 in UTC, or a timestamp", text)
}

func newRestore() *cobra.Command {
	f, where, at := new(clusterFlags), new(placeFlags), ""
	cmd := &cobra.Command{
		Use:   "restore PLACE",
		Short: "Restore a backup into a new cluster",
		Long: "Writes a backup into a cluster of placement drivers and stores whose first gateway has not started yet. After an error\n" +
			"the same command goes on. For a cluster in one process there is: scree playground --restore PLACE",
		Example: "  scree restore /backups/2026-12-22\n  scree restore /backups/shop --at '2026-12-22 10:15:00'",
		Args:    cobra.ExactArgs(1),
	}
	f.add(cmd.Flags())
	where.add(cmd.Flags())
	cmd.Flags().StringVar(&at, "at", "", "time (UTC) or timestamp to restore, from a place with a log of changes (default: the newest state that it has). "+
		"Raw keys of TiKV clients come from the newest full backup, or run of \"backup log --once\", before it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ts, err := parseAt(at)
		if err != nil {
			return err
		}
		from, err := where.open(args[0])
		if err != nil {
			return err
		}
		return f.use(cmd.Context(), func(ctx context.Context, c connection) error {
			return restore(ctx, c.pd, c.kv, from, ts, cmd.OutOrStdout())
		})
	}
	return cmd
}

func backUp(ctx context.Context, pd *pdclient.Client, client *kvclient.Client, at uint64, to objectstore.Store, out io.Writer) error {
	etcd, err := pd.Etcd()
	if err != nil {
		return err
	}
	defer etcd.Close()
	variables, err := coordination.Variables(ctx, etcd)
	if err != nil {
		return fmt.Errorf("read the global variables: %w", err)
	}
	begin, told := time.Now(), newProgress("backed up")
	m, err := backup.Write(ctx, client, backup.Options{
		To: to, SafePoints: pd, Keyspaces: pd.Keyspaces, Progress: told.note, Logger: slog.Default(),
		Manifest: backup.Manifest{TS: at, ClusterID: pd.ClusterID(), Release: buildVersion(), Variables: variables},
	})
	told.end()
	if err != nil {
		return err
	}
	pairs, bytes := m.Size()
	_, err = fmt.Fprintf(out, "backed up %d keys (%s) as of %s in %v: %s\n", pairs, sizeOf(bytes), m.Time.Format(time.RFC3339),
		time.Since(begin).Round(time.Millisecond), to)
	return err
}

func restore(ctx context.Context, pd *pdclient.Client, client *kvclient.Client, from objectstore.Store, at uint64, out io.Writer) error {
	etcd, err := pd.Etcd()
	if err != nil {
		return err
	}
	defer etcd.Close()
	begin, told := time.Now(), newProgress("restored")
	var done *backup.Restored
	err = useTempFiles(func(dir *spill.Dir) error {
		done, err = backup.Restore(ctx, client, etcd, backup.RestoreOptions{From: from, At: at, Spill: dir, Keyspaces: pd.Keyspaces, Progress: told.note})
		return err
	})
	told.end()
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "restored %d keys (%s) of %s in %v\n", done.Pairs, sizeOf(done.Bytes), done.Time.Format(time.RFC3339Nano),
		time.Since(begin).Round(time.Millisecond))
	if err == nil && done.RawPairs > 0 {
		_, err = fmt.Fprintf(out, "%d of them are raw keys, as they were at %s\n", done.RawPairs, done.RawTime.Format(time.RFC3339Nano))
	}
	return err
}

// sizeOf is a number of bytes for people.
func sizeOf(bytes int64) string { return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20)) }
