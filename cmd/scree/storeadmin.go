package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/internal/cli/ctl"
)

// removeStore is the command that takes a store out of the cluster.
func (f *ctlFlags) removeStore() *cobra.Command {
	var cancel bool
	var cmd *cobra.Command
	cmd = f.command("remove-store ID", "Remove a store for good, whether it runs or not", cobra.ExactArgs(1),
		func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
			id, err := parseStore(args[0])
			if err != nil {
				return nil, err
			}
			if cancel {
				return a.KeepStore(ctx, id)
			}
			return waitRemoved(ctx, a, id, cmd.ErrOrStderr())
		})
	cmd.Long = "Removes a store for good. Its replicas move to other stores while clients go on. The command shows how many are left, and ends\n" +
		"when the store is out. If it is interrupted, the store goes on leaving; --cancel has it stay."
	cmd.Flags().BoolVar(&cancel, "cancel", false, "have a store stay that is being removed")
	return cmd
}

// labelStore is the command that changes the labels of a store.
func labelStore(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
	id, err := parseStore(args[0])
	if err != nil {
		return nil, err
	}
	labels := make(map[string]string)
	for _, arg := range args[1:] {
		key, value, ok := strings.Cut(arg, "=")
		if !ok {
			return nil, fmt.Errorf("label %q: want LABEL=VALUE, or LABEL= to remove it", arg)
		}
		labels[key] = value
	}
	return a.LabelStore(ctx, id, labels)
}

func parseStore(text string) (uint64, error) {
	id, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("store %q: want an id, as scree ctl stores lists them", text)
	}
	return id, nil
}

func waitRemoved(ctx context.Context, a *ctl.Admin, id uint64, progress io.Writer) (*ctl.Table, error) {
	t, err := a.RemoveStore(ctx, id, func(r ctl.Removal) {
		hint := ""
		if r.Stuck > 0 {
			hint = fmt.Sprintf("; %d have no leader, as most of their replicas are down: start those stores", r.Stuck)
		}
		fmt.Fprintf(progress, "store %d has %d regions left, and leads %d%s\n", id, r.Regions, r.Leaders, hint)
	})
	switch {
	case errors.Is(err, context.Canceled):
		return nil, fmt.Errorf("store %d goes on leaving; to have it stay: scree ctl remove-store %d --cancel", id, id)
	case err == nil:
		fmt.Fprintf(progress, "store %d is out: stop its process, if it runs, and delete its directory\n", id)
	}
	return t, err
}
