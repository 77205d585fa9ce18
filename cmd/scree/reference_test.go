package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/scree-db/scree/tests/reference"
)

func TestReferenceCommands(t *testing.T) {
	var b strings.Builder
	for _, cmd := range newRoot().Commands() {
		describeCommand(&b, cmd, "##")
	}
	reference.Check(t, "commands.md", "commands", b.String())
}

// describeCommand writes the usage and the flags of a command and of its subcommands.
func describeCommand(b *strings.Builder, cmd *cobra.Command, level string) {
	if !cmd.IsAvailableCommand() {
		return
	}
	b.WriteString(level + " " + cmd.CommandPath() + "\n\n")
	b.WriteString(reference.Code(cmd.Parent().CommandPath()+" "+cmd.Use) + ": " + reference.Text(cmd.Short) + ".\n\n")
	var rows string
	cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if !flag.Hidden {
			rows += describeFlag(flag, cmd.HasSubCommands() && cmd.PersistentFlags().Lookup(flag.Name) != nil)
		}
	})
	if rows != "" {
		b.WriteString(reference.Header("flag", "default", "meaning") + rows + "\n")
	}
	for _, sub := range cmd.Commands() {
		describeCommand(b, sub, "###")
	}
}

func describeFlag(flag *pflag.Flag, inherited bool) string {
	argument, usage := pflag.UnquoteUsage(flag)
	name := reference.Code(strings.TrimSpace("--" + flag.Name + " " + argument))
	if flag.Shorthand != "" {
		name += ", " + reference.Code("-"+flag.Shorthand)
	}
	if inherited {
		usage += " (also for subcommands)"
	}
	value := flag.DefValue
	if slices.Contains([]string{"false", "0", "0s", "[]"}, value) {
		value = ""
	}
	return reference.Row(name, reference.Code(value), reference.Text(usage))
}
