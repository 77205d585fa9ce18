package main

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/process"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
)

// controlAction is a sub-command that works with a ctl.Control.
type controlAction func(ctx context.Context, c *ctl.Control, args []string) (*ctl.Table, error)

// control returns a command that connects, acts and prints. Warnings and progress go to standard error.
func (f *ctlFlags) control(use, short string, args cobra.PositionalArgs, do controlAction) *cobra.Command {
	return &cobra.Command{Use: use, Short: short, Args: args, RunE: func(cmd *cobra.Command, args []string) error {
		write, err := tablePrinter(f.format)
		if err != nil {
			return err
		}
		secure, err := certificate.OpenMutual(f.cluster.files, slog.Default())
		if err != nil {
			return err
		}
		notify := func(line string) { fmt.Fprintln(cmd.ErrOrStderr(), line) }
		return f.cluster.use(cmd.Context(), func(ctx context.Context, c connection) error {
			table, err := do(ctx, &ctl.Control{PD: c.pd, Instances: instances.New(c.pd, secure), Notify: notify}, args)
			if err != nil {
				return err
			}
			return write(table, cmd.OutOrStdout())
		})
	}}
}

const configTargets = "TARGET is pd, tikv (the stores), tidb (the gateways), or the address of one of them.\n" +
	"Without it, the change is for all processes that read the key."

// config returns the command `scree ctl config`. Without a sub-command it shows all values.
func (f *ctlFlags) config() *cobra.Command {
	var target string
	showConfig := func(ctx context.Context, c *ctl.Control, args []string) (*ctl.Table, error) {
		return c.Config(ctx, target, append(args, "")[0])
	}
	cmd := f.control("config", "Show and change the configuration of running processes", cobra.NoArgs, showConfig)
	cmd.Example = "  scree ctl config show memory\n" +
		"  scree ctl config set tikv log.level debug\n  scree ctl config reset tikv log.level"
	show := f.control("show [NAME]", "List the values in force, or those whose names contain NAME", cobra.MaximumNArgs(1), showConfig)
	show.Flags().StringVar(&target, "target", "", "only pd, tikv, tidb, or the instance with this address")
	set := f.control("set [TARGET] NAME VALUE", "Change a value now and for later starts", cobra.RangeArgs(2, 3),
		func(ctx context.Context, c *ctl.Control, args []string) (*ctl.Table, error) {
			return setConfig(ctx, c, args[:len(args)-1], &args[len(args)-1])
		})
	reset := f.control("reset [TARGET] NAME", "Restore the value of the configuration file", cobra.RangeArgs(1, 2),
		func(ctx context.Context, c *ctl.Control, args []string) (*ctl.Table, error) {
			return setConfig(ctx, c, args, nil)
		})
	set.Long, reset.Long = set.Short+".\n\n"+configTargets, reset.Short+".\n\n"+configTargets
	overrides := f.control("overrides", "List the values that were set online", cobra.NoArgs,
		func(ctx context.Context, c *ctl.Control, _ []string) (*ctl.Table, error) { return c.Overrides(ctx) })
	cmd.AddCommand(show, set, reset, overrides)
	return cmd
}

// setConfig changes the key that args name: [TARGET] NAME.
func setConfig(ctx context.Context, c *ctl.Control, args []string, value *string) (*ctl.Table, error) {
	targets, name := args[:len(args)-1], args[len(args)-1]
	if len(targets) == 0 {
		targets = process.InstanceTypesOf(name)
	}
	return c.SetConfig(ctx, targets, name, value)
}
