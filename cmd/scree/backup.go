package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"runtime/debug"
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
	cmd := &cobra.Command{
		Use:   "backup LOCATION",
		Short: "Back up all tables and users of a running cluster",
		Long: "Writes a consistent snapshot of all tables, users, global variables and keys of TiKV clients to a new directory or\n" +
			"to object storage (s3://BUCKET/PREFIX). Clients are not blocked. Files are encrypted only with --key-file.",
		Example: "  scree backup /backups/2026-12-22\n  scree backup 's3://backups/2026-12-22?endpoint=https://s3.example.com'\n" +
			"  scree backup /backups/before --at '2026-12-22 04:40:00'",
		Args: cobra.ExactArgs(1),
	}
	cmd.AddCommand(newBackupLog(), newBackupVerify())
	cmd.Flags().String("at", "", "back up as of this time (UTC) or timestamp; must not be before the GC safe point")
	return withLocation(cmd, backUp)
}

// backupJob has the arguments of a backup or a restore.
type backupJob struct {
	pd       *pdclient.Client
	client   *kvclient.Client
	dispatch backup.Dispatch
	location objectstore.Store
	at       uint64
}

// withLocation completes a command that copies between a cluster and the location in its argument, as of its flag --at.
func withLocation(cmd *cobra.Command, do func(context.Context, backupJob, io.Writer) error) *cobra.Command {
	f, location, where := new(clusterFlags), new(locationFlags), new(dispatchFlag)
	where.add(cmd.Flags())
	f.add(cmd.Flags())
	location.add(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ts, err := parseAt(cmd.Flag("at").Value.String())
		if err != nil {
			return err
		}
		store, err := location.open(args[0])
		if err != nil {
			return err
		}
		return f.use(cmd.Context(), func(ctx context.Context, c connection) error {
			return do(ctx, backupJob{c.pd, c.kv, where.dispatch(c, cmd.ErrOrStderr()), store, ts}, cmd.OutOrStdout())
		})
	}
	return cmd
}

// parseAt parses a timestamp, or a time in the format that `scree ctl` prints. It returns 0 for an empty string.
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
	return 0, fmt.Errorf("invalid time %q: want a UTC time such as 2026-12-22 04:40:00, or a timestamp", text)
}

func newRestore() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore LOCATION",
		Short: "Restore a backup into a new cluster",
		Long: "Restores tables, accounts, global variables and keys of TiKV clients into a running cluster that is empty. After an\n" +
			"error, run the command again to resume.",
		Example: "  scree restore /backups/2026-12-22\n  scree restore /backups/shop --at '2026-12-22 10:15:00'",
		Args:    cobra.ExactArgs(1),
	}
	cmd.Flags().String("at", "", "time (UTC) or timestamp to restore to; requires a log backup (default: the latest). "+
		"Raw keys of TiKV clients come from the last full backup or \"backup log --once\" run before that time")
	return withLocation(cmd, restore)
}

func backupOrigin(pd *pdclient.Client) backup.Origin {
	return backup.Origin{Members: pd.Members, Random: rand.Uint64}
}

// backupGCPercent is GOGC for scree backup. Scans allocate each pair, while few of them are live.
const backupGCPercent = 400

func backUp(ctx context.Context, j backupJob, out io.Writer) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(backupGCPercent)
	}
	etcd, err := j.pd.Etcd()
	if err != nil {
		return err
	}
	defer etcd.Close()
	variables, err := coordination.Variables(ctx, etcd)
	if err != nil {
		return fmt.Errorf("read the global variables: %w", err)
	}
	begin, meter := time.Now(), newProgress("backed up")
	m, err := backup.Write(ctx, j.client, backup.Options{
		To: j.location, Dispatch: j.dispatch, SafePoints: j.pd, Origin: backupOrigin(j.pd), Keyspaces: j.pd.Keyspaces,
		Progress: meter.showKeys, Logger: slog.Default(),
		Manifest: backup.Manifest{TS: j.at, ClusterID: j.pd.ClusterID(), Release: buildVersion(), Variables: variables},
	})
	meter.end()
	if err != nil {
		return err
	}
	pairs, bytes := m.Size()
	_, err = fmt.Fprintf(out, "backed up %d keys (%s) as of %s in %v: %s\n", pairs, formatSize(bytes), m.Time.Format(time.RFC3339),
		time.Since(begin).Round(time.Millisecond), j.location)
	return err
}

func restore(ctx context.Context, j backupJob, out io.Writer) error {
	etcd, err := j.pd.Etcd()
	if err != nil {
		return err
	}
	defer etcd.Close()
	begin, meter := time.Now(), newProgress("restored")
	var done *backup.Restored
	err = useTempFiles(func(dir *spill.Dir) error {
		done, err = backup.Restore(ctx, j.client, etcd, backup.RestoreOptions{
			From: j.location, Dispatch: j.dispatch, At: j.at, Spill: dir, Keyspaces: j.pd.Keyspaces, Progress: meter.showKeys,
		})
		return err
	})
	meter.end()
	if err != nil {
		return err
	}
	printWarnings(out, done.Warnings)
	_, err = fmt.Fprintf(out, "restored %d keys (%s) of %s in %v\n",
		done.Pairs, formatSize(done.Bytes), done.Time.Format(time.RFC3339Nano),
		time.Since(begin).Round(time.Millisecond))
	if err == nil && done.RawPairs > 0 {
		_, err = fmt.Fprintf(out, "%d of them are raw keys, as they were at %s\n", done.RawPairs, done.RawTime.Format(time.RFC3339Nano))
	}
	if err == nil && done.AnnounceErr != nil {
		_, err = fmt.Fprintf(out, "warning: columnar replicas are not built until tables are scanned: %v\n", done.AnnounceErr)
	}
	return err
}

func printWarnings(out io.Writer, warnings []string) {
	for _, text := range warnings {
		fmt.Fprintln(out, "warning:", text)
	}
}

// formatSize formats a number of bytes in MiB.
func formatSize(bytes int64) string { return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20)) }
