package process

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"golang.org/x/term"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// certCheckInterval is how often a process checks its certificates for expiry.
const certCheckInterval = time.Hour

// startMaintenance starts a goroutine that checks the certificates periodically and on SIGHUP, until stop is called. SIGHUP also
// reopens the log files, for external log rotation. Another goroutine watches for a shortage of CPU time.
func startMaintenance(secure *certificate.Mutual, log *slog.Logger) (stop func()) {
	hangup := make(chan os.Signal, 1)
	if !term.IsTerminal(int(os.Stdin.Fd())) { // on a terminal, SIGHUP keeps its default action and ends the process
		signal.Notify(hangup, syscall.SIGHUP)
	}
	ctx, cancel := context.WithCancel(context.Background())
	go overload.Monitor(ctx, log)
	go func() {
		tick := time.NewTicker(certCheckInterval)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-hangup:
				insight.ReopenLogs()
				log.Info("received SIGHUP; reopening log files")
			case <-tick.C:
			}
			secure.Check()
		}
	}()
	return func() { signal.Stop(hangup); cancel() }
}

// notifySystemd reports a state to systemd. It does nothing if NOTIFY_SOCKET is not set.
func notifySystemd(state string, log *slog.Logger) {
	if _, err := daemon.SdNotify(false, state); err != nil {
		log.Warn("cannot notify systemd", "state", state, "err", err)
	}
}

// startEnvironment is the environment before IgnoreProxies changes it, without the secret. Master key commands run with it.
var startEnvironment = slices.DeleteFunc(os.Environ(), func(v string) bool {
	return strings.HasPrefix(v, certificate.SecretVariable+"=")
})

// IgnoreProxies sets NO_PROXY so that all connections are direct. Cluster traffic must not go through the HTTP proxies that the
// environment configures. Package objectstore has read the original values by then, so S3 requests still use them.
func IgnoreProxies() {
	for _, name := range []string{"NO_PROXY", "no_proxy"} {
		if err := os.Setenv(name, "*"); err != nil {
			slog.Warn("cannot disable proxies", "err", err)
		}
	}
}

// waitNoticeDelay is how long startup waits for another process before printing a notice.
const waitNoticeDelay = 2 * time.Second

// waitNotice prints to standard error what a starting process is waiting for, if that takes longer than waitNoticeDelay, and again
// when it changes. It is safe for concurrent use.
type waitNotice struct {
	timer *time.Timer

	mu      sync.Mutex
	what    string
	printed string
}

func startWaitNotice(format string, args ...any) *waitNotice {
	n := &waitNotice{what: fmt.Sprintf(format, args...)}
	n.timer = time.AfterFunc(waitNoticeDelay, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.print()
	})
	return n
}

func (n *waitNotice) change(what string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.what = what; n.printed != "" {
		n.print()
	}
}

func (n *waitNotice) print() {
	if n.what != n.printed {
		fmt.Fprintln(os.Stderr, "scree: waiting for", n.what)
		n.printed = n.what
	}
}

func (n *waitNotice) stop() { n.timer.Stop() }
