//go:build linux

package node

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/mux"
	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/storage/kvclient"
)

// caller is a kind of client.
type caller struct {
	tls *tls.Config // nil: plain text
	uid int         // that owns its sockets
	// may lists what it is entitled to. Authorized calls that can change something are not made.
	may []authz.Need
}

func (c caller) dial(ctx context.Context, addr string) (net.Conn, error) {
	runtime.LockOSThread() // the file system user belongs to a thread
	defer runtime.UnlockOSThread()
	if err := unix.Setfsuid(c.uid); err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	return conn, errors.Join(err, unix.Setfsuid(os.Geteuid()))
}

// rawCodec sends and receives strings.
type rawCodec struct{}

func (rawCodec) Name() string                  { return "proto" }
func (rawCodec) Marshal(v any) ([]byte, error) { return []byte(v.(string)), nil }

func (rawCodec) Unmarshal(data []byte, v any) error {
	*v.(*string) = string(data)
	return nil
}

func (c caller) connect(t *testing.T, addr string) *grpc.ClientConn {
	secure := insecure.NewCredentials()
	if c.tls != nil {
		secure = credentials.NewTLS(c.tls)
	}
	conn, err := grpc.NewClient("passthrough:///"+addr, grpc.WithTransportCredentials(secure), grpc.WithContextDialer(c.dial),
		grpc.WithDefaultCallOptions(grpc.ForceCodec(rawCodec{})))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close()) })
	return conn
}

// isServed calls a method of any kind with an empty request.
func isServed(t *testing.T, conn *grpc.ClientConn, method string) bool {
	request := ""
	if strings.HasPrefix(method, "/scree.Txn/") {
		request = "\x00\x00\x00\x00" // the length of a header
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var answer string
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
	if err == nil {
		if err = stream.SendMsg(request); err == nil || errors.Is(err, io.EOF) {
			err = errors.Join(stream.CloseSend(), stream.RecvMsg(&answer))
		}
	}
	refusals := []codes.Code{codes.Unauthenticated, codes.PermissionDenied, codes.Unavailable, codes.Unimplemented}
	return !slices.Contains(refusals, status.Code(err)) && !strings.Contains(answer, "permission denied")
}

var wildcard = regexp.MustCompile(`\{\w+\}`)

// isAnswered requests a route.
func (c caller) isAnswered(t *testing.T, addr, pattern string) bool {
	method, path, ok := strings.Cut(wildcard.ReplaceAllString(pattern, "1"), " ")
	if !ok {
		method, path = http.MethodGet, method
	}
	scheme, config := "http://", c.tls.Clone()
	if config != nil {
		scheme, config.NextProtos = "https://", []string{"http/1.1"}
	}
	req, err := http.NewRequestWithContext(t.Context(), method, scheme+addr+path, nil)
	require.NoError(t, err)
	req.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"scree-mux/1"}, "Scree-Cluster-Id": {"0"}}
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) { return c.dial(ctx, addr) }
	resp, err := (&http.Transport{TLSClientConfig: config, DialContext: dial, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusBadRequest {
		text, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		return !strings.Contains(string(text), "HTTP request to an HTTPS server")
	}
	return resp.StatusCode != http.StatusUnauthorized && resp.StatusCode != http.StatusForbidden
}

// pages stands for the configuration and the log of a process.
type pages struct{ http.Handler }

func (pages) CheckOverride(o setting.Override) (setting.Override, error) { return o, nil }
func (pages) DriverConfig(setting.Overrides) pd.Config                   { return pd.Config{} }

func startGuarded(t *testing.T, o ClusterOptions) *Cluster {
	o.Dir, o.AdminPages, o.PD.Process = t.TempDir(), http.NotFoundHandler(), pages{http.NotFoundHandler()}
	c, err := StartCluster(t.Context(), o)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.WaitReady(t.Context()))
	return c
}

// checkAccess tries each RPC and each route that the cluster has registered.
func checkAccess(t *testing.T, c *Cluster, who caller) {
	driver, store := c.pd.current(), c.stores[0]
	for addr, services := range map[string]map[string]grpc.ServiceInfo{
		driver.Addr(): driver.Services(), store.Addr(): store.grpc.GetServiceInfo(),
	} {
		conn := who.connect(t, addr)
		require.Equal(t, slices.Contains(who.may, authz.Known), isServed(t, conn, "/grpc.health.v1.Health/Check"))
		for service, info := range services {
			for _, m := range info.Methods {
				method := "/" + service + "/" + m.Name
				need, ok := authz.Rule(method)
				require.True(t, ok, "server/authz/methods.go has no rule for %s", method)
				if !slices.Contains(who.may, need) {
					require.False(t, isServed(t, conn, method), method)
				}
			}
		}
	}
	var public []string
	for addr, routes := range map[string]map[string]authz.Need{
		driver.Addr(): driver.Routes(), store.StatusAddr(): store.status.Routes(), store.Addr(): {mux.Path: authz.Member},
		driver.PeerAddr(): {"/members": authz.Member, "/version": authz.Member, "/raft/probing": authz.Member},
	} {
		for pattern, need := range routes {
			if need == authz.Public {
				public = append(public, pattern)
			}
			may := slices.Contains(who.may, need)
			if !may || strings.HasPrefix(pattern, "GET ") && !strings.Contains(pattern, "pprof/") || strings.HasPrefix(pattern, "/") {
				require.Equal(t, may, who.isAnswered(t, addr, pattern), pattern)
			}
		}
	}
	require.ElementsMatch(t, []string{"/metrics", "GET /pd/api/v2/ready", "GET /metrics", "GET /ready"}, public)
}

var (
	ofStrangers = []authz.Need{authz.Public}
	ofClients   = []authz.Need{authz.Public, authz.Known, authz.Keys} // tests/process has the rules about keys
	ofAdmins    = append(slices.Clone(ofClients), authz.Admin)
	ofMembers   = append(slices.Clone(ofAdmins), authz.Member)
)

// With a secret, each listener, RPC and route serves the callers that its rule names, and no others.
func TestAccessWithSecret(t *testing.T) {
	dir, secret, log := t.TempDir(), certificate.NewSecret(), slog.New(slog.DiscardHandler)
	require.NoError(t, secret.Write(dir))
	member, err := certificate.OpenMember(dir, []string{"127.0.0.1"}, log)
	require.NoError(t, err)
	ca, _, err := secret.OpenAuthority(dir)
	require.NoError(t, err)
	named := func(name string) *tls.Config {
		cert, key, err := ca.Make(dir, name, nil, time.Hour, time.Now())
		require.NoError(t, err)
		m, err := certificate.OpenMutual(certificate.Files{CA: dir + "/ca.pem", Cert: cert, Key: key}, log)
		require.NoError(t, err)
		return m.Client()
	}
	other, err := certificate.NewSecret().Client()
	require.NoError(t, err)
	foreign := &tls.Config{RootCAs: member.Authorities()}
	foreign.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return &other.Client().Certificates[0], nil
	}
	clients := []authz.Client{{Name: "app"}, {Name: "operator", Admin: true}}
	c := startGuarded(t, ClusterOptions{TLS: member, Access: authz.Config{Clients: clients}})
	uid := os.Geteuid()
	for name, who := range map[string]caller{
		"member":         {member.Client(), uid, ofMembers},
		"administrator":  {named("operator"), uid, ofAdmins},
		"client":         {named("app"), uid, ofClients},
		"without a rule": {named("prometheus"), uid, ofStrangers},
		"no certificate": {&tls.Config{RootCAs: member.Authorities()}, uid, ofStrangers},
		"another secret": {foreign, uid, nil},
		"plain text":     {nil, uid, nil},
	} {
		t.Run(name, func(t *testing.T) { checkAccess(t, c, who) })
	}
}

// On loopback without a secret, other Unix users are served only while root is known to have no password.
func TestAccessOnLoopback(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	var open, failing atomic.Bool
	c := startGuarded(t, ClusterOptions{RootIsOpen: func(context.Context, *kvclient.Client) (bool, error) {
		if failing.Load() {
			return true, errors.New("no store responds")
		}
		return open.Load(), nil
	}})
	const otherUser = 65534
	checkAccess(t, c, caller{nil, 0, ofMembers})
	checkAccess(t, c, caller{nil, otherUser, ofStrangers})
	open.Store(true)
	checkAccess(t, c, caller{nil, otherUser, ofMembers})
	failing.Store(true)
	checkAccess(t, c, caller{nil, otherUser, ofStrangers})
}
