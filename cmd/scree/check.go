package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
)

// check returns the command `scree ctl check`.
func (f *ctlFlags) check() *cobra.Command {
	const short = "Compare the replicas of all regions, or of some, and rebuild those that differ"
	var region uint64
	cmd := &cobra.Command{
		Use: "check [KEY]", Short: short, Args: cobra.MaximumNArgs(1),
		Long:    short + ".\nThe exit code is 1 if a difference is found or a replica cannot be checked.\n\n" + keyForms,
		Example: "  scree ctl check\n  scree ctl check table:test.t\n  scree ctl check --region 42",
	}
	cmd.Flags().Uint64Var(&region, "region", 0, "id of the region to check, instead of KEY")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		byID := cmd.Flags().Changed("region")
		if byID && len(args) > 0 {
			return errors.New("give either KEY or --region")
		}
		var checks *ctl.Checks
		err := f.run(cmd, args, func(ctx context.Context, a *ctl.Admin, args []string) (*ctl.Table, error) {
			keys, err := f.keys(ctx, a, args)
			start, end := ctl.EncodedRange(keys)
			if byID {
				start, end, err = a.RegionRange(ctx, region)
			}
			if err != nil {
				return nil, err
			}
			checks, err = a.CheckRegions(ctx, start, end)
			if err != nil {
				return nil, err
			}
			return checks.Table, nil
		})
		if err != nil {
			return err
		}
		return checks.Err()
	}
	return cmd
}
