package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
)

// removeStore returns the command `scree ctl remove-store`.
func (f *ctlFlags) removeStore() *cobra.Command {
	var cancel bool
	var cmd *cobra.Command
	cmd = f.command("remove-store ID", "Permanently remove a running or stopped store", cobra.ExactArgs(1),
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
	cmd.Long = "Permanently removes a store. Its replicas move to other stores without blocking clients. The command shows how\n" +
		"many remain and exits when the store is removed. If it is interrupted, the removal continues; --cancel stops it."
	cmd.Flags().BoolVar(&cancel, "cancel", false, "cancel the removal of a store")
	return cmd
}

// removeNode returns the command `scree ctl remove-node`.
func (f *ctlFlags) removeNode() *cobra.Command {
	var cancel bool
	var cmd *cobra.Command
	cmd = f.command("remove-node NODE", "Permanently remove a running or stopped node", cobra.ExactArgs(1),
		func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
			addr, store, err := a.FindNode(ctx, args[0])
			if err != nil {
				return nil, err
			}
			if cancel {
				_, err = a.KeepStore(ctx, store)
				return &ctl.Table{Columns: []string{"kept"}, Rows: [][]any{{addr}}}, err
			}
			_, err = waitRemoved(ctx, a, store, cmd.ErrOrStderr())
			return &ctl.Table{Columns: []string{"removed"}, Rows: [][]any{{addr}}}, err
		})
	cmd.Long = "Permanently removes a node. NODE is its address in scree ctl nodes, its host, or the ID of its store.\n" +
		"Its replicas and its placement driver move to other nodes, and then its process exits. If the command is\n" +
		"interrupted, the removal continues; --cancel stops it."
	cmd.Flags().BoolVar(&cancel, "cancel", false, "cancel the removal of a node")
	return cmd
}

// labelStore implements `scree ctl label-store`.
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
		return 0, fmt.Errorf("invalid store %q: want an id listed by scree ctl stores", text)
	}
	return id, nil
}

func waitRemoved(ctx context.Context, a *ctl.Admin, id uint64, progress io.Writer) (*ctl.Table, error) {
	t, err := a.RemoveStore(ctx, id, func(r ctl.Removal) {
		hint := ""
		if r.Stuck > 0 {
			hint = fmt.Sprintf("; %d have no leader because a majority of their replicas is down: start those stores", r.Stuck)
		}
		if r.Obstacle != "" {
			hint += "; " + r.Obstacle
		}
		fmt.Fprintf(progress, "store %d has %d regions left, and leads %d%s\n", id, r.Regions, r.Leaders, hint)
	})
	switch {
	case errors.Is(err, context.Canceled):
		return nil, fmt.Errorf("removal of store %d continues; to stop it, run: scree ctl remove-store %d --cancel", id, id)
	case err == nil:
		fmt.Fprintf(progress, "store %d is out: its process exits, if it runs. Unless a new store has replaced it there, "+
			"disable its service and delete its directory\n", id)
		a.WarnOfFewDrivers(ctx)
	}
	return t, err
}
