package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
	"github.com/scree-db/scree/storage/kvclient"
)

type ctlFlags struct {
	cluster            clusterFlags
	format, start, end string
	ts                 uint64
	limit              int
}

// ctlAction is what one sub-command asks.
type ctlAction func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error)

// keyForms explains the argument KEY.
const keyForms = "KEY is one of:\n" +
	"  table:DB.NAME     all keys of a table; DB defaults to test\n" +
	"  table:DB.NAME/5   the row with the integer primary key 5\n" +
	"  t\\200\\x00abc      a key, or a prefix of keys, as text with escapes\n" +
	"  hex:7480          the same in hexadecimal"

func newCtl() *cobra.Command {
	f := new(ctlFlags)
	cmd := &cobra.Command{
		Use:   "ctl",
		Short: "Inspect and administer a cluster: stores, placement drivers, regions, key versions, locks, garbage collection",
		Long: "Inspects and administers a cluster through its placement driver.\n\n" +
			keyForms,
		Example: "  scree ctl stores\n  scree ctl regions table:test.t\n  scree ctl mvcc table:test.t/5 --format json",
		Args:    cobra.NoArgs,
	}
	flags := cmd.PersistentFlags()
	f.cluster.add(flags)
	flags.StringVar(&f.format, "format", "table", "output format: table or json")
	cmd.AddCommand(
		f.list("stores", "List the stores with their state and the number of regions that they hold and lead", (*ctl.Admin).Stores),
		f.removeStore(),
		f.list("nodes", "List the nodes with their state, their stores and their placement drivers", (*ctl.Admin).Nodes),
		f.removeNode(),
		f.list("zones", "List the zones, and whether the cluster would survive the loss of each", (*ctl.Admin).Zones),
		f.recover(),
		f.check(), f.upgrade(),
		f.list("operators", "List the running changes of regions, with their reasons", (*ctl.Admin).Operators),
		f.config(), f.scheduler(), f.evictLeaders(), f.diagnose(), f.ready(), f.canStop(),
		f.command("label-store ID LABEL=VALUE...", "Set topology labels of a store; LABEL= removes one",
			cobra.MinimumNArgs(2), labelStore),
		f.ranged("regions [KEY]", "List the regions, or those of some keys", (*ctl.Admin).Regions),
		f.list("hot-regions", "List the regions with the most reads and writes, with numbers per second", (*ctl.Admin).HotRegions),
		f.command("mvcc KEY", "Show the lock, the versions and the rollback records of a key", cobra.ExactArgs(1), f.mvcc),
		f.timed(f.ranged("scan [KEY]", "List keys and their values", func(a *ctl.Admin, ctx context.Context, r kvclient.KeyRange) (*ctl.Table, error) {
			return a.Scan(ctx, r, f.ts, f.limit)
		}), "timestamp to read at; 0 is the present"),
		f.timed(f.ranged("locks [KEY]", "List the locks of transactions", func(a *ctl.Admin, ctx context.Context, r kvclient.KeyRange) (*ctl.Table, error) {
			return a.Locks(ctx, r, f.ts, f.limit)
		}), "only locks of transactions that started at or before this timestamp; 0 is all"),
		f.command("split KEY", "Split a region at a key", cobra.ExactArgs(1), f.split),
		f.ranged("compact [KEY]", "Compact the data of every store and drop deleted keys", (*ctl.Admin).Compact),
		f.command("flashback TIMESTAMP", "Restore all tables to a timestamp, to finish an interrupted FLASHBACK CLUSTER", cobra.ExactArgs(1), flashback),
		f.list("members", "List the placement drivers", (*ctl.Admin).Members),
		f.command("remove-member ADDRESS", "Permanently remove a running or stopped placement driver", cobra.ExactArgs(1),
			func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
				return a.RemoveMember(ctx, args[0])
			}),
		f.list("gc", "Show the garbage collection safe points and what holds them back", (*ctl.Admin).GC),
	)
	return cmd
}

func (f *ctlFlags) command(use, short string, args cobra.PositionalArgs, do ctlAction) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Args: args, RunE: func(cmd *cobra.Command, args []string) error {
		return f.run(cmd, args, do)
	}}
	if strings.Contains(use, "KEY") {
		cmd.Long = short + ".\n\n" + keyForms
	}
	return cmd
}

// list returns a command without arguments.
func (f *ctlFlags) list(use, short string, do func(*ctl.Admin, context.Context) (*ctl.Table, error)) *cobra.Command {
	action := func(ctx context.Context, a *ctl.Admin, _ []string) (*ctl.Table, error) { return do(a, ctx) }
	return f.command(use, short, cobra.NoArgs, action)
}

// ranged is a command over a range of keys: by its argument, or by bounds.
func (f *ctlFlags) ranged(use, short string, do func(*ctl.Admin, context.Context, kvclient.KeyRange) (*ctl.Table, error)) *cobra.Command {
	cmd := f.command(use, short, cobra.MaximumNArgs(1), func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
		r, err := f.keys(ctx, a, args)
		if err != nil {
			return nil, err
		}
		return do(a, ctx, r)
	})
	cmd.Flags().StringVar(&f.start, "start", "", "first key of the range, instead of KEY")
	cmd.Flags().StringVar(&f.end, "end", "", "end of the range (exclusive), instead of KEY")
	return cmd
}

// timed adds the flags of commands that read at a timestamp.
func (f *ctlFlags) timed(cmd *cobra.Command, usage string) *cobra.Command {
	cmd.Flags().Uint64Var(&f.ts, "ts", 0, usage)
	cmd.Flags().IntVar(&f.limit, "limit", 100, "maximum number of rows; 0 is no limit")
	return cmd
}

func (f *ctlFlags) keys(ctx context.Context, a *ctl.Admin, args []string) (r kvclient.KeyRange, err error) {
	if len(args) == 1 {
		if f.start != "" || f.end != "" {
			return r, errors.New("give either KEY or --start and --end")
		}
		_, r, err = a.ParseRange(ctx, args[0])
		return r, err
	}
	if r.Start, err = a.ParseKey(ctx, f.start); err == nil {
		r.End, err = a.ParseKey(ctx, f.end)
	}
	return r, err
}

func (f *ctlFlags) mvcc(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
	key, _, err := a.ParseRange(ctx, args[0])
	if err != nil {
		return nil, err
	}
	return a.MVCC(ctx, key)
}

func (f *ctlFlags) split(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
	key, err := a.ParseKey(ctx, args[0])
	if err != nil {
		return nil, err
	}
	return a.Split(ctx, key)
}

func flashback(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
	ts, err := strconv.ParseUint(args[0], 10, 64)
	if err != nil {
		return nil, fmt.Errorf("timestamp %q: want a number, such as 470655682010939394", args[0])
	}
	return a.Flashback(ctx, ts)
}

// run connects, acts and prints. Warnings and progress go to standard error.
func (f *ctlFlags) run(cmd *cobra.Command, args []string, do ctlAction) error {
	print, err := tablePrinter(f.format)
	if err != nil {
		return err
	}
	if f.limit <= 0 {
		f.limit = math.MaxInt
	}
	f.cluster.anyVersion = true
	return f.cluster.use(cmd.Context(), func(ctx context.Context, c connection) error {
		a := &ctl.Admin{KV: c.kv, PD: c.pd, Dialer: c.dialer, Instances: instances.New(c.pd, c.secure)}
		a.Notify = func(line string) { fmt.Fprintln(cmd.ErrOrStderr(), line) }
		table, err := do(ctx, a, args)
		if err != nil {
			return err
		}
		return print(table, cmd.OutOrStdout())
	})
}
