package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/server/process"
)

const configTargets = "TARGET is pd, tikv (the stores), tidb (the gateways), or the address of one of them.\n" +
	"Without it, the change is for all processes that read the key."

// config returns the command `scree ctl config`. Without a sub-command it shows all values.
func (f *ctlFlags) config() *cobra.Command {
	var target string
	showConfig := func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
		return a.Config(ctx, target, append(args, "")[0])
	}
	cmd := f.command("config", "Show and change the configuration of running processes", cobra.NoArgs, showConfig)
	cmd.Example = "  scree ctl config show memory\n" +
		"  scree ctl config set tikv log.level debug\n  scree ctl config reset tikv log.level"
	show := f.command("show [NAME]", "List the values in force, or those whose names contain NAME", cobra.MaximumNArgs(1), showConfig)
	show.Flags().StringVar(&target, "target", "", "only pd, tikv, tidb, or the instance with this address")
	set := f.command("set [TARGET] NAME VALUE", "Change a value now and for later starts", cobra.RangeArgs(2, 3),
		func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
			return setConfig(ctx, a, args[:len(args)-1], &args[len(args)-1])
		})
	reset := f.command("reset [TARGET] NAME", "Restore the value of the configuration file", cobra.RangeArgs(1, 2),
		func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
			return setConfig(ctx, a, args, nil)
		})
	set.Long, reset.Long = set.Short+".\n\n"+configTargets, reset.Short+".\n\n"+configTargets
	overrides := f.list("overrides", "List the values that were set online", (*ctl.Admin).Overrides)
	cmd.AddCommand(show, set, reset, overrides)
	return cmd
}

// setConfig changes the key that args name: [TARGET] NAME.
func setConfig(ctx context.Context, a *ctl.Admin, args []string, value *string) (*ctl.Table, error) {
	targets, name := args[:len(args)-1], args[len(args)-1]
	if len(targets) == 0 {
		targets = process.InstanceTypesOf(name)
	}
	return a.SetConfig(ctx, targets, name, value)
}
