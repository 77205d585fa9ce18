package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
)

// scheduler returns the command `scree ctl scheduler`. Without a sub-command it lists the schedulers.
func (f *ctlFlags) scheduler() *cobra.Command {
	cmd := f.list("scheduler", "Show, pause and resume the schedulers and checkers", (*ctl.Admin).Schedulers)
	cmd.Example = "  scree ctl scheduler pause all --for 2h\n  scree ctl scheduler resume all"
	var length time.Duration
	pause := f.command("pause NAME...", "Pause schedulers or checkers", cobra.MinimumNArgs(1),
		func(ctx context.Context, a *ctl.Admin, names []string) (*ctl.Table, error) {
			if length <= 0 {
				return nil, fmt.Errorf("--for %s: want a positive duration", length)
			}
			return a.Pause(ctx, names, length)
		})
	pause.Long = "Pauses schedulers or checkers, by the names that scree ctl scheduler lists.\n" +
		"The name all stands for the schedulers; the checkers, which repair and merge regions, continue.\n" +
		"Moves that have started are completed."
	pause.Flags().DurationVar(&length, "for", time.Hour, "length of the pause")
	resume := f.command("resume NAME...", "End the pause of schedulers or checkers", cobra.MinimumNArgs(1),
		func(ctx context.Context, a *ctl.Admin, names []string) (*ctl.Table, error) {
			return a.Pause(ctx, names, 0)
		})
	cmd.AddCommand(f.list("show", "List the schedulers and checkers", (*ctl.Admin).Schedulers), pause, resume)
	return cmd
}

// evictLeaders returns the command `scree ctl evict-leaders`.
func (f *ctlFlags) evictLeaders() *cobra.Command {
	var cancel bool
	cmd := f.command("evict-leaders ID", "Move all leaders off a store and keep them off", cobra.ExactArgs(1),
		func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
			id, err := parseStore(args[0])
			switch {
			case err != nil:
				return nil, err
			case cancel:
				return a.AdmitLeaders(ctx, id)
			}
			return a.EvictLeaders(ctx, id)
		})
	cmd.Long = "Moves all leaders off a store, and exits when it has none. The store keeps its replicas. It receives no leaders,\n" +
		"also after a restart, until the command is run with --cancel."
	cmd.Flags().BoolVar(&cancel, "cancel", false, "let the store lead again")
	return cmd
}
