// Command scree is the whole of Scree: `scree playground` runs a cluster in one process, `scree node`, or `pd`, `store` and
// `gateway`, one in several; the other commands work with one that runs. Each sub-command has a file of its own here, and holds no
// logic beyond wiring.
package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/internal/net/zaplog"
	"github.com/scree-db/scree/server/process"
)

func main() {
	args := hideSecretArgs(os.Args[1:])
	process.IgnoreProxies()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	go func() {
		<-ctx.Done()
		stop() // a second signal ends the process at once
		limit := process.ShutdownTimeout()
		time.Sleep(limit)
		fmt.Fprintf(os.Stderr, "scree: shutdown did not finish within %v; exiting. Acknowledged writes are in the raft log\n", limit)
		fmt.Fprint(os.Stderr, "scree: these goroutines were left:\n", describeGoroutines())
		os.Exit(1)
	}()
	// Only warnings and errors go to the terminal, unless a command sets up its own log.
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	slog.SetDefault(log)
	zaplog.ReplaceGlobals(log)
	root := newRoot()
	root.SetArgs(args)
	if err := root.ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "scree:", explain(err))
		os.Exit(1)
	}
}

// newRoot assembles the commands.
func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:   "scree",
		Short: "Distributed transactional SQL store with a pushdown coprocessor",
		Long: "Scree speaks the MySQL protocol, stores its data in regions replicated by raft, and pushes queries down to the\n" +
			"stores. To try it, run: scree playground",
		SilenceUsage: true, SilenceErrors: true,
		Version: buildVersion(),
	}
	root.AddCommand(newPlayground(), newNode(), newPD(), newStore(), newGateway(), newLoad(), newImport(), newBench(), newSQLCommand(),
		newDAG(), newPlugin(), newCtl(), newBackup(), newRestore(), newCert(), newEncrypt(), newMan(), newVersion())
	root.SetFlagErrorFunc(explainFlag)
	return root
}
