package process

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"golang.org/x/term"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// upkeepEvery is how often a process looks at what ends with time.
const upkeepEvery = time.Hour

// startUpkeep does what a process that serves needs beside that, until stop: at SIGHUP it opens its logs again, which somebody may have moved,
// and looks at the certificates.
func startUpkeep(secure *certificate.Mutual, log *slog.Logger) (stop func()) {
	hangup := make(chan os.Signal, 1)
	if !term.IsTerminal(int(os.Stdin.Fd())) { // a process on a terminal ends with that
		signal.Notify(hangup, syscall.SIGHUP)
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		tick := time.NewTicker(upkeepEvery)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-hangup:
				insight.ReopenLogs()
				log.Info("logs are opened again, as of SIGHUP")
			case <-tick.C:
			}
			secure.Check()
		}
	}()
	return func() { signal.Stop(hangup); cancel() }
}

// tellSystemd tells the service manager how the process is, if that wants to know.
func tellSystemd(state string, log *slog.Logger) {
	if _, err := daemon.SdNotify(false, state); err != nil {
		log.Warn("cannot notify systemd", "state", state, "err", err)
	}
}

// startEnvironment is the environment that the process was started with. Commands that it runs get it.
var startEnvironment = os.Environ()

// IgnoreProxies has all connections go straight to where they are meant for: those of a cluster are no business of the proxies that the
// environment names for the web.
func IgnoreProxies() {
	for _, name := range []string{"NO_PROXY", "no_proxy"} {
		if err := os.Setenv(name, "*"); err != nil {
			slog.Warn("cannot switch proxies off", "err", err)
		}
	}
}

// waitingAfter is how long a process waits for others before it says so.
const waitingAfter = 2 * time.Second

// sayWaiting tells the terminal what a process waits for, unless it has it soon.
func sayWaiting(format string, args ...any) (stop func() bool) {
	return time.AfterFunc(waitingAfter, func() { fmt.Fprintf(os.Stderr, "scree: waiting for "+format+"\n", args...) }).Stop
}
