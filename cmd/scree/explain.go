package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"reflect"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/BurntSushi/toml"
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

// explainTOML names the line of a configuration that cannot be read, and the quotes that a text lacks.
func explainTOML(err error, text string) error {
	var wrong toml.ParseError
	if !errors.As(err, &wrong) {
		return err
	}
	lines := strings.Split(text, "\n")
	if wrong.Position.Line < 1 || wrong.Position.Line > len(lines) {
		return err
	}
	line := strings.TrimSpace(lines[wrong.Position.Line-1])
	key, value, _ := strings.Cut(line, "=")
	if value = strings.TrimSpace(value); value != "" && !strings.ContainsAny(value, `"'[]{}#`) {
		return fmt.Errorf("line %d: %s: a text needs quotes: %s = %s", wrong.Position.Line, line, strings.TrimSpace(key), strconv.Quote(value))
	}
	return fmt.Errorf("line %d: %s: %w", wrong.Position.Line, line, err)
}

// explainKey finds the key that was meant by one that the configuration does not have.
func explainKey(k toml.Key) string {
	return k.String() + spelling.DidYouMean(k.String(), configKeys(reflect.TypeFor[config](), ""))
}

// configKeys are the keys of a part of the configuration, with the names of the tables that they are in.
func configKeys(t reflect.Type, table string) (keys []string) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("toml"), ",")
		if name == "" || name == "-" {
			continue
		}
		keys = append(keys, table+name)
		if f.Type.Kind() == reflect.Struct {
			keys = append(keys, configKeys(f.Type, table+name+".")...)
		}
	}
	return keys
}

// waitingAfter is how long a process waits for others before it says so.
const waitingAfter = 2 * time.Second

// sayWaiting tells the terminal what a process waits for, unless it has it soon.
func sayWaiting(format string, args ...any) (stop func() bool) {
	return time.AfterFunc(waitingAfter, func() { fmt.Fprintf(os.Stderr, "scree: waiting for "+format+"\n", args...) }).Stop
}
