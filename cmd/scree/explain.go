package main

import (
	"errors"
	"fmt"
	"net"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/scree-db/scree/internal/spelling"
)

// explain adds to an error what to do about it, if that is known.
func explain(err error) error {
	if addr, taken := takenAddress(err); taken {
		return fmt.Errorf("%w\n%s is taken, perhaps by another Scree: --port-offset 100 moves all ports", err, addr)
	}
	return err
}

// takenAddress is the address that another process listens on, if an error is about one.
func takenAddress(err error) (string, bool) {
	var op *net.OpError
	if !errors.Is(err, syscall.EADDRINUSE) || !errors.As(err, &op) || op.Addr == nil {
		return "", false
	}
	return op.Addr.String(), true
}

// explainConnection says how to start a gateway if none listens.
func explainConnection(err error) error {
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("%w; start a cluster with `scree playground`, or name the gateway with --host and --port", err)
	}
	return err
}

// explainFlag finds the flag that was meant by one that does not exist.
func explainFlag(cmd *cobra.Command, err error) error {
	var missing *pflag.NotExistError
	if !errors.As(err, &missing) || len(missing.GetSpecifiedName()) < 2 {
		return fmt.Errorf("%w; `%s --help` lists the flags", err, cmd.CommandPath())
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	if name := spelling.Nearest(missing.GetSpecifiedName(), names); name != "" {
		return fmt.Errorf("%w; did you mean --%s?", err, name)
	}
	return fmt.Errorf("%w; `%s --help` lists the flags", err, cmd.CommandPath())
}
