package main

import (
	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
)

// upgrade returns the command `scree ctl upgrade`. Without a sub-command it shows the cluster version.
func (f *ctlFlags) upgrade() *cobra.Command {
	cmd := f.list("upgrade", "Show the cluster version and the migrations of tables, and finalize an upgrade", (*ctl.Admin).Upgrade)
	cmd.Example = "  scree ctl upgrade\n  scree ctl upgrade finalize"
	finalize := f.list("finalize", "Activate the features of this release; the upgrade can then not be undone", (*ctl.Admin).Finalize)
	finalize.Long = "Raises the cluster version to that of the placement driver's release, which activates its features.\n" +
		"Earlier releases are refused afterwards. It fails while a member of the cluster may run one.\n" +
		"It returns when all gateways use the features. One that is down or cut off delays that by about 20 seconds.\n" +
		"It then waits up to 20 seconds for the migrations of tables, which continue in the background."
	cmd.AddCommand(finalize)
	return cmd
}
