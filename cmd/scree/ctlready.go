package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
)

// ready returns the command `scree ctl ready`. It is for probes in an image that has no HTTP client.
func (f *ctlFlags) ready() *cobra.Command {
	return &cobra.Command{
		Use:     "ready TYPE ADDRESS",
		Short:   "Exit with status 0 if a process serves and has caught up",
		Long:    "Exits with status 0 if a process serves and has caught up. TYPE is pd, tikv or tidb, and ADDRESS its status address.",
		Example: "  scree ctl ready tikv 127.0.0.1:20180",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			in := instances.Instance{Type: args[0], Addr: args[1], StatusAddr: args[1]}
			if !slices.Contains([]string{setting.PD, setting.Store, setting.Gateway}, in.Type) {
				return fmt.Errorf("unknown type %q: want pd, tikv or tidb", in.Type)
			}
			secure, err := f.cluster.credentials()
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), pdTimeout)
			defer cancel()
			answer, err := instances.New(nil, secure).Fetch(ctx, in, http.MethodGet, in.Path("/ready"))
			if err != nil {
				return fmt.Errorf("%s is not ready: %w", in, err)
			}
			_, err = cmd.OutOrStdout().Write(answer)
			return err
		},
	}
}
