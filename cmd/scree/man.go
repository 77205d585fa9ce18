package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
)

// newMan returns the command `scree man`, which the packaging scripts use.
func newMan() *cobra.Command {
	return &cobra.Command{
		Use:   "man DIRECTORY",
		Short: "Write the manual pages of all commands",
		Long: "Writes a manual page for every command to a directory, in roff format.\n" +
			"Binary packages include the pages; use this command after go install.",
		Example: "  scree man ~/.local/share/man/man1",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return fmt.Errorf("manual pages: %w", err)
			}
			cmd.Root().DisableAutoGenTag = true // the tag contains the current date and ignores SOURCE_DATE_EPOCH
			return doc.GenManTree(cmd.Root(), &doc.GenManHeader{Section: "1", Source: "Scree " + buildVersion(), Manual: "Scree"}, args[0])
		},
	}
}
