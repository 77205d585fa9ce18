package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/server/stopcheck"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
)

const (
	// canStopTimeout bounds one question. The process may have to wait for several others that do not answer.
	canStopTimeout = time.Minute
	// canStopRetry is the average pause between the questions of --wait.
	canStopRetry = time.Second
)

// canStop returns the command `scree ctl can-stop`.
func (f *ctlFlags) canStop() *cobra.Command {
	var wait, reserve bool
	cmd := &cobra.Command{
		Use:   "can-stop [ADDRESS]",
		Short: "Exit with status 0 if a node or another process may be stopped without costing a majority",
		Long: "Exits with status 0 if the placement drivers and all regions keep their majorities without a process, and otherwise\n" +
			"prints the reason. ADDRESS is an HTTP port of the process: 10080 of a node or gateway, 20180 of a store, or 2379 of a\n" +
			"placement driver. The default is 127.0.0.1:10080.",
		Example: "  scree ctl can-stop 10.0.0.1:10080\n  scree ctl can-stop --wait --reserve && systemctl restart scree@node",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			secure, err := f.cluster.credentials()
			if err != nil {
				return err
			}
			q := stopQuestion{client: instances.New(nil, secure), addr: append(args, "127.0.0.1:10080")[0], method: http.MethodGet}
			if q.progress = cmd.ErrOrStderr(); reserve {
				q.method = http.MethodPost
			}
			if err := q.run(cmd.Context(), wait); err != nil {
				return err
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), q.addr, "may be stopped")
			return err
		},
	}
	cmd.Flags().BoolVar(&wait, "wait", false, "ask again until the answer is yes")
	cmd.Flags().BoolVar(&reserve, "reserve", false, "after a yes, other processes count this one as stopped for a minute")
	return cmd
}

// stopQuestion asks a process whether it may be stopped.
type stopQuestion struct {
	client       *instances.Client
	addr, method string
	progress     io.Writer // gets the reasons for waiting, and the warning of a yes
}

// run asks once, or with wait for as long as the process refuses or is too slow.
func (q stopQuestion) run(ctx context.Context, wait bool) error {
	for reported := ""; ; {
		again, err := q.ask(ctx)
		if !again || !wait {
			return err
		}
		if err.Error() != reported {
			reported = err.Error()
			fmt.Fprintln(q.progress, "waiting:", reported)
		}
		// The pause is random, so that processes whose reservations have collided do not collide again.
		if clock.Sleep(ctx, canStopRetry/2+rand.N(canStopRetry)) != nil {
			return err
		}
	}
}

// ask returns nil for yes. again reports whether a later answer may differ.
func (q stopQuestion) ask(ctx context.Context) (again bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, canStopTimeout)
	defer cancel()
	answer, err := q.client.Fetch(ctx, instances.Instance{Type: setting.Gateway, StatusAddr: q.addr}, q.method, stopcheck.Path)
	refusal, answered := errors.AsType[*instances.StatusError](err)
	switch {
	case err == nil:
		if _, warning, _ := strings.Cut(strings.TrimSpace(string(answer)), "\n"); warning != "" {
			fmt.Fprintln(q.progress, "warning:", warning)
		}
		return false, nil
	case answered && refusal.Code == http.StatusServiceUnavailable:
		return true, fmt.Errorf("%s may not be stopped: %s", q.addr, refusal.Text)
	}
	err = fmt.Errorf("cannot ask %s, which must be the port 10080, 20180 or 2379 of a running process: %w", q.addr, err)
	return ctx.Err() != nil, err
}
