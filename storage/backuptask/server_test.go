package backuptask

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
)

// startWorker returns the Worker of a Server that has no cluster. A task that passes its checks and reads a key would panic.
func startWorker(t *testing.T, allowed Locations) Worker {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := grpc.NewServer()
	Register(server, ServerOptions{
		Locations: allowed, Slots: 1, Rate: func() int64 { return 0 }, Logger: slog.New(slog.DiscardHandler),
	})
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, conn.Close())
		server.Stop()
		require.NoError(t, <-served)
	})
	return Worker{conn}
}

func writeAccess(t *testing.T, url string) (*objectstore.Shared, Access) {
	location, err := objectstore.Open(url)
	require.NoError(t, err)
	shared := objectstore.Share(location)
	a, err := NewAccess(t.Context(), shared, true, true)
	require.NoError(t, err)
	return shared, *a
}

func refusal(t *testing.T, w Worker, a Access) string {
	offer, err := w.Probe(t.Context(), &a)
	require.NoError(t, err)
	return offer.Refusal
}

// A store accesses a directory only if it is below the configured one, and if the caller proves the same kind of access.
func TestStoreChecksDirectoryAndProof(t *testing.T) {
	root := t.TempDir()
	allowed := filepath.Join(root, "allowed")
	w := startWorker(t, Locations{Dir: allowed})
	shared, good := writeAccess(t, filepath.Join(allowed, "backup"))
	require.Empty(t, refusal(t, w, good))
	require.Contains(t, refusal(t, startWorker(t, Locations{}), good), "is not below its secure-file-priv")

	_, outside := writeAccess(t, allowed+"-not")
	dotted, otherToken, absent := outside, good, good
	dotted.URL = allowed + "/../allowed-not"
	otherToken.Proof, absent.URL = outside.Proof, filepath.Join(allowed, "absent")
	require.NoError(t, shared.Plain.Put(t.Context(), ManifestName, func(io.Writer) error { return nil }))
	reading, err := NewAccess(t.Context(), shared, false, true)
	require.NoError(t, err)
	require.Empty(t, refusal(t, w, *reading))
	writingReader := *reading
	writingReader.Write = true

	export := func(name string, a Access) error {
		_, err := w.RunDirect(t.Context(), Task{Export: &Export{Name: name}}, Job{Progress: func(_, _ int64) {}}, shared, a)
		return err
	}
	refused := map[string][]Access{"is not below": {outside, dotted}, "is not shared": {otherToken, absent, writingReader}}
	for want, all := range refused {
		for _, a := range all {
			require.Contains(t, refusal(t, w, a), want)
			require.ErrorContains(t, export("1"+FileSuffix, a), want)
		}
	}
	require.NoDirExists(t, absent.URL)
	require.ErrorContains(t, export("1"+FileSuffix, *reading), "an export needs write access")
	for _, name := range []string{ManifestName, "../1" + FileSuffix, "sub/1" + FileSuffix} {
		require.Equal(t, codes.InvalidArgument, status.Code(export(name, good)), name)
	}
	require.NoError(t, export("1"+FileSuffix, good))
	require.NoError(t, os.Remove(filepath.Join(good.URL, TokenName)))
	require.ErrorContains(t, export("1"+FileSuffix, good), "is not shared", "each task checks again")
}

// A store sends no request to an endpoint that its policy refuses.
func TestStoreChecksEndpoint(t *testing.T) {
	listed, other := objectstoretest.Start(t), objectstoretest.Start(t)
	w := startWorker(t, Locations{S3: objectstore.Policy{Endpoints: []string{listed.Endpoint()}}})
	_, a := writeAccess(t, listed.URL("bucket/backup"))
	require.Empty(t, refusal(t, w, a))
	_, a = writeAccess(t, other.URL("bucket/backup"))
	before := other.Requests(http.MethodGet)
	text := refusal(t, w, a)
	require.Contains(t, text, "security.s3-endpoints")
	require.NotContains(t, text, objectstoretest.AccessKey)
	require.Equal(t, before, other.Requests(http.MethodGet))
}

// Without TLS, credentials are sent only if no store is on another machine.
func TestCredentialsNeedPrivateConnections(t *testing.T) {
	c := &Cluster{Conns: new(channel.Pool)}
	local := []*metapb.Store{{Address: "127.0.0.1:1"}, {Address: "[::1]:1"}, {Address: "localhost:1"}}
	require.True(t, c.IsPrivate(local))
	for _, addr := range []string{"192.0.2.1:1", "store.example:1", "0.0.0.0:1", ""} {
		require.False(t, c.IsPrivate(append(local[:3:3], &metapb.Store{Address: addr})), addr)
	}
	c.Conns.TLS = new(certificate.Mutual)
	require.True(t, c.IsPrivate([]*metapb.Store{{Address: "192.0.2.1:1"}}))
}

// No message makes the decoder panic, and its payload is the end of the message.
func FuzzDecode(f *testing.F) {
	f.Add([]byte("\x02{}payload"))
	f.Add([]byte("\x0d{\"import\":{}}"))
	f.Add([]byte("\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"))
	f.Fuzz(func(t *testing.T, frame []byte) {
		if m, err := channel.DecodeFrame[order](frame); err == nil {
			require.True(t, bytes.HasSuffix(frame, m.Payload))
		}
	})
}
