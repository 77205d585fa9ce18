package sqlserver

import (
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// Values of Config.InsecureListen. They decide what a gateway does if it listens on a non-loopback address while accounts without a
// password exist.
const (
	ListenRefuse = "refuse"
	ListenWarn   = "warn"
	ListenAllow  = "allow"
)

// checkExposure applies Config.InsecureListen before the gateway listens on Config.Addr. It fails or returns a warning if an
// account without a password could log in from another machine.
func checkExposure(cfg Config, accounts *account.Set) (warning string, err error) {
	if cfg.InsecureListen == ListenAllow || cfg.SkipGrantTables || isLoopback(cfg.Addr) {
		return "", nil
	}
	var open []string
	for _, a := range accounts.List() {
		if a.Hash == "" && !a.Locked && !a.Require.X509 && a.IsRemote() {
			open = append(open, a.String())
		}
	}
	if len(open) == 0 {
		return "", nil
	}
	users := strings.Join(open, ", ")
	if cfg.InsecureListen == ListenRefuse {
		return "", fmt.Errorf("%w: %s can log in from other machines without a password; set one (ALTER USER ... IDENTIFIED BY) "+
			"while the gateway listens on 127.0.0.1, or set security.insecure-listen to allow", errExposed, users)
	}
	return "ANYONE WHO CAN REACH " + cfg.Addr + " CAN READ AND CHANGE ALL DATA: " +
		users + " can log in from other machines without a password. " +
		"Set one (ALTER USER ... IDENTIFIED BY), or set security.insecure-listen to allow", nil
}

// Exposure returns a warning for the operator if the gateway accepts remote logins without a password, and "" otherwise.
func (s *Server) Exposure() string { return s.exposure }

var errExposed = errors.New("refusing to listen on a non-loopback address")

// isLoopback reports whether addr is reachable only from this machine. An empty host means all interfaces.
func isLoopback(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
