package process

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/pingcap/kvproto/pkg/deadlock"
	"github.com/pingcap/kvproto/pkg/debugpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
)

const securityConfig = `
[security]
cluster-ssl-ca = "%[1]s/ca.pem"
cluster-ssl-cert = "%[1]s/node.pem"
cluster-ssl-key = "%[1]s/node-key.pem"
ssl-cert = "%[1]s/node.pem"
ssl-key = "%[1]s/node-key.pem"
cert-allowed-cn = ["node"]

[[security.clients]]
name = "shop"
write = ["raw:shop/"]

[[security.clients]]
name = "operator"
read = ["*"]
admin = true

[[security.clients]]
name = "prometheus"

[[security.clients]]
name = "report"
token-sha256 = "%[2]x"
read = ["raw:shop/"]
`

// token is the bearer token of the client named report.
const token = "4f1c0bd98e"

// secureCluster is a cluster of one process per role, with mutual TLS and access rules.
type secureCluster struct {
	pd, store, gateway *process
	certs, foreign     string // certificate directories of the cluster's CA and of an untrusted CA
	offset             int
	header             *pdpb.RequestHeader
	region             *kvrpcpb.Context
}

func startSecureCluster(t *testing.T) *secureCluster {
	s := &secureCluster{certs: t.TempDir(), foreign: t.TempDir()}
	now := time.Now()
	namesByDir := map[string][]string{s.certs: {"node", "shop", "operator", "prometheus", "unlisted", "expired"},
		s.foreign: {"node"}}
	for dir, names := range namesByDir {
		ca, _, err := certificate.OpenAuthority(dir, 100*time.Hour, now.Add(-10*time.Hour))
		require.NoError(t, err)
		for _, name := range names {
			begin := now
			if name == "expired" {
				name, begin = "shop-expired", now.Add(-5*time.Hour)
			}
			_, _, err = ca.Make(dir, name, []string{"127.0.0.1"}, 2*time.Hour, begin)
			require.NoError(t, err)
		}
	}
	file, offset := filepath.Join(s.certs, "scree.toml"), freeOffset(t)
	require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, securityConfig, s.certs, sha256.Sum256([]byte(token))), 0o600))
	var err error
	s.offset, err = strconv.Atoi(offset)
	require.NoError(t, err)
	role := func(name string, flags ...string) *process {
		return startRole(t, name, t.TempDir(), append(flags, "--config", file, "--port-offset", offset)...)
	}
	s.pd = role("pd")
	s.store = role("store", "--pd", s.pd.pd)
	s.gateway = role("gateway", "--pd", s.pd.pd)
	s.findRegion(t)
	return s
}

// config returns the TLS configuration of the named client, or nil for the client without TLS.
func (s *secureCluster) config(t *testing.T, who string) *tls.Config {
	dir, name := s.certs, who
	switch who {
	case "no TLS":
		return nil
	case "foreign":
		dir, name = s.foreign, "node"
	case "expired":
		name = "shop-expired"
	case "token":
		name = "unlisted"
	}
	ca, err := os.ReadFile(filepath.Join(s.certs, "ca.pem"))
	require.NoError(t, err)
	c := &tls.Config{RootCAs: x509.NewCertPool()}
	require.True(t, c.RootCAs.AppendCertsFromPEM(ca))
	if who != "none" {
		pair, err := tls.LoadX509KeyPair(filepath.Join(dir, name+".pem"), filepath.Join(dir, name+"-key.pem"))
		require.NoError(t, err)
		c.Certificates = []tls.Certificate{pair}
	}
	return c
}

func (s *secureCluster) dial(t *testing.T, who string, port int) *grpc.ClientConn {
	secure := insecure.NewCredentials()
	if c := s.config(t, who); c != nil {
		secure = credentials.NewTLS(c)
	}
	conn, err := grpc.NewClient(fmt.Sprintf("127.0.0.1:%d", port+s.offset), grpc.WithTransportCredentials(secure),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(channel.Codec())))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close()) })
	return conn
}

// findRegion looks up the region that contains the test's keys.
func (s *secureCluster) findRegion(t *testing.T) {
	pd := pdpb.NewPDClient(s.dial(t, "node", 2379))
	members, err := pd.GetMembers(t.Context(), &pdpb.GetMembersRequest{})
	require.NoError(t, err)
	s.header = &pdpb.RequestHeader{ClusterId: members.Header.ClusterId}
	found, err := pd.GetRegion(t.Context(), &pdpb.GetRegionRequest{Header: s.header, RegionKey: []byte("shop/1")})
	require.NoError(t, err)
	s.region = &kvrpcpb.Context{RegionId: found.Region.Id, RegionEpoch: found.Region.RegionEpoch, Peer: found.Leader}
}

// outcome classifies the result of a call as "ok", "denied" (not authorized), "unknown" (not authenticated) or "closed" (no
// connection).
func outcome(t *testing.T, err error, problem string) string {
	switch {
	case strings.Contains(problem, "permission denied"), status.Code(err) == codes.PermissionDenied:
		return "denied"
	case err == nil:
		require.Empty(t, problem)
		return "ok"
	case status.Code(err) == codes.Unauthenticated:
		return "unknown"
	case status.Code(err) == codes.Unavailable:
		return "closed"
	}
	return err.Error()
}

// TestPorts calls each port of each role with each kind of credential.
func TestPorts(t *testing.T) {
	parallel(t, light, 1)
	s := startSecureCluster(t)
	type conns struct{ pd, store *grpc.ClientConn }
	calls := map[string]func(ctx context.Context, c conns) (refused string, err error){
		"pd members": func(ctx context.Context, c conns) (string, error) {
			_, err := pdpb.NewPDClient(c.pd).GetMembers(ctx, &pdpb.GetMembersRequest{})
			return "", err
		},
		"pd ids": func(ctx context.Context, c conns) (string, error) {
			_, err := pdpb.NewPDClient(c.pd).AllocID(ctx, &pdpb.AllocIDRequest{Header: s.header, Count: 1})
			return "", err
		},
		"pd etcd": func(ctx context.Context, c conns) (string, error) {
			_, err := etcdserverpb.NewKVClient(c.pd).Range(ctx, &etcdserverpb.RangeRequest{Key: []byte("/scree/sql/last")})
			return "", err
		},
		"pd safe point": func(ctx context.Context, c conns) (string, error) {
			req := &etcdserverpb.RangeRequest{Key: []byte("/tidb/store/gcworker/saved_safe_point")}
			_, err := etcdserverpb.NewKVClient(c.pd).Range(ctx, req)
			return "", err
		},
		"store own get": func(ctx context.Context, c conns) (string, error) {
			resp, err := tikvpb.NewTikvClient(c.store).RawGet(ctx, &kvrpcpb.RawGetRequest{Context: s.region, Key: []byte("shop/1")})
			return resp.GetError(), err
		},
		"store own put": func(ctx context.Context, c conns) (string, error) {
			req := &kvrpcpb.RawPutRequest{Context: s.region, Key: []byte("shop/1"), Value: []byte("v")}
			resp, err := tikvpb.NewTikvClient(c.store).RawPut(ctx, req)
			return resp.GetError(), err
		},
		"store other put": func(ctx context.Context, c conns) (string, error) {
			req := &kvrpcpb.RawPutRequest{Context: s.region, Key: []byte("other"), Value: []byte("v")}
			resp, err := tikvpb.NewTikvClient(c.store).RawPut(ctx, req)
			return resp.GetError(), err
		},
		"store batch": func(ctx context.Context, c conns) (string, error) {
			stream, err := tikvpb.NewTikvClient(c.store).BatchCommands(ctx)
			if err != nil {
				return "", err
			}
			scan := &kvrpcpb.RawScanRequest{Context: s.region, StartKey: []byte("shop/"), Limit: 1}
			cmd := &tikvpb.BatchCommandsRequest_Request_RawScan{RawScan: scan}
			req := &tikvpb.BatchCommandsRequest{RequestIds: []uint64{1},
				Requests: []*tikvpb.BatchCommandsRequest_Request{{Cmd: cmd}}}
			if err := stream.Send(req); err != nil && !errors.Is(err, io.EOF) {
				return "", err
			}
			resp, err := stream.Recv()
			if err != nil {
				return "", err
			}
			return resp.Responses[0].GetRawScan().GetRegionError().GetMessage(), nil
		},
		"store debug": func(ctx context.Context, c conns) (string, error) {
			_, err := debugpb.NewDebugClient(c.store).GetStoreInfo(ctx, &debugpb.GetStoreInfoRequest{})
			if status.Code(err) == codes.Unimplemented {
				err = nil
			}
			return "", err
		},
		"store deadlocks": func(ctx context.Context, c conns) (string, error) {
			stream, err := deadlock.NewDeadlockClient(c.store).Detect(ctx)
			if err == nil {
				err = stream.CloseSend()
			}
			if err == nil {
				_, err = stream.Recv()
			}
			if errors.Is(err, io.EOF) {
				err = nil
			}
			return "", err
		},
	}
	clients := []string{"node", "shop", "operator", "prometheus", "token", "unlisted", "foreign", "expired", "none", "no TLS"}
	closed := " closed closed closed closed"
	for name, want := range map[string]string{
		"pd members":      "ok ok ok ok ok unknown" + closed,
		"pd ids":          "ok denied ok denied denied unknown" + closed,
		"pd etcd":         "ok denied denied denied denied unknown" + closed,
		"pd safe point":   "ok ok ok ok ok unknown" + closed,
		"store own get":   "ok ok ok denied ok unknown" + closed,
		"store own put":   "ok ok denied denied denied unknown" + closed,
		"store other put": "ok denied denied denied denied unknown" + closed,
		"store batch":     "ok denied ok denied denied unknown" + closed, // a scan without an end key
		"store debug":     "ok denied ok denied denied unknown" + closed,
		"store deadlocks": "ok denied denied denied denied unknown" + closed,
	} {
		var got []string
		for _, who := range clients {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			if who == "token" {
				ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token)
			}
			problem, err := calls[name](ctx, conns{s.dial(t, who, 2379), s.dial(t, who, 20160)})
			cancel()
			got = append(got, outcome(t, err, problem))
		}
		require.Equal(t, want, strings.Join(got, " "), "%s by %v", name, clients)
	}
	s.checkHTTP(t, clients)
	s.checkMySQL(t)
	for _, p := range []*process{s.gateway, s.store, s.pd} {
		require.Equal(t, 0, p.stop(t), p.Stderr())
	}
}

// checkHTTP requests pages from the HTTP ports as each client.
func (s *secureCluster) checkHTTP(t *testing.T, clients []string) {
	const guarded, public = " 401 closed closed 401 closed", "200 200 200 200 200 200 closed closed 200 closed"
	for _, c := range []struct {
		port       int
		path, want string
	}{
		{2379, "/pd/api/v1/stores", "200 200 200 200 200" + guarded},
		{2379, "/pd/api/v1/regions", "200 403 200 403 403" + guarded},
		{20180, "/metrics", public},
		{20180, "/debug/pprof/cmdline", "200 403 200 403 403" + guarded},
		{10080, "/metrics", public},
		{12321, "/", public},
	} {
		var got []string
		for _, who := range clients {
			config, scheme := s.config(t, who), "https"
			if config == nil {
				scheme = "http"
			}
			url := fmt.Sprintf("%s://127.0.0.1:%d%s", scheme, c.port+s.offset, c.path)
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
			require.NoError(t, err)
			if who == "token" {
				req.Header.Set("Authorization", "Bearer "+token)
			}
			resp, err := (&http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}).Do(req)
			if err != nil || scheme == "http" && resp.StatusCode == http.StatusBadRequest {
				got = append(got, "closed")
			} else {
				got = append(got, strconv.Itoa(resp.StatusCode))
			}
			if err == nil {
				require.NoError(t, resp.Body.Close())
			}
		}
		require.Equal(t, c.want, strings.Join(got, " "), "%d%s by %v", c.port, c.path, clients)
	}
}

// checkMySQL logs in with a correct, a wrong, an expired and an empty password, with and without TLS.
func (s *secureCluster) checkMySQL(t *testing.T) {
	code := func(user, password, secure string) uint16 {
		db, err := sql.Open("mysql", fmt.Sprintf("%s:%s@tcp(%s)/?tls=%s", user, password, s.gateway.mysql, secure))
		require.NoError(t, err)
		defer db.Close()
		var answer *mysql.MySQLError
		if err := db.Ping(); !errors.As(err, &answer) {
			require.NoError(t, err)
			return 0
		}
		return answer.Number
	}
	mustExec(t, s.gateway.open(t), "CREATE USER shop IDENTIFIED BY 'right'",
		"CREATE USER late IDENTIFIED BY 'right' PASSWORD EXPIRE")
	for _, secure := range []string{"false", "skip-verify"} {
		require.Zero(t, code("shop", "right", secure))
		require.EqualValues(t, 1045, code("shop", "wrong", secure))
		require.EqualValues(t, 1045, code("shop", "", secure))
		require.EqualValues(t, 1045, code("unlisted", "right", secure))
		require.EqualValues(t, 1862, code("late", "right", secure))
	}
	mustExec(t, s.gateway.open(t), "SET GLOBAL require_secure_transport = ON")
	require.EqualValues(t, 3159, code("shop", "right", "false"))
	require.Zero(t, code("shop", "right", "skip-verify"))
}
