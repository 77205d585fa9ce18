package objectstore

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
)

// TestMain confines the tests to this machine, whatever endpoint the code under test chooses.
func TestMain(m *testing.M) {
	proxyFor = func(*url.URL) (*url.URL, error) { return nil, nil }
	minio.DefaultRetryUnit = time.Microsecond // the client waits once even after its last attempt
	base := minio.DefaultTransport
	minio.DefaultTransport = func(secure bool) (*http.Transport, error) {
		t, err := base(secure)
		if err == nil {
			t.DialContext = dialLoopback
		}
		return t, err
	}
	os.Exit(m.Run())
}

func dialLoopback(ctx context.Context, network, addr string) (net.Conn, error) {
	if to, err := netip.ParseAddrPort(addr); err != nil || !to.Addr().IsLoopback() {
		panic(fmt.Sprintf("a test tried to connect to %s", addr))
	}
	return new(net.Dialer).DialContext(ctx, network, addr)
}
