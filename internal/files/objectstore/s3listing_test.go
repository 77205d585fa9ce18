package objectstore

import (
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
)

func bucketWith(t *testing.T, names ...string) (*objectstoretest.Server, Store) {
	server := objectstoretest.Start(t)
	store, err := Open(server.URL("bucket") + "&region=us-east-1")
	require.NoError(t, err)
	store.(*bucket).backoff.first = time.Microsecond
	for _, name := range names {
		require.NoError(t, store.Put(t.Context(), name, func(io.Writer) error { return nil }))
	}
	return server, store
}

// A page that is no listing is repeated or fails, whatever its status. It never ends the listing.
func TestListingFailsWithStatus200(t *testing.T) {
	const document = "<?xml version=\"1.0\"?>\n  <Error><Code>%s</Code></Error>"
	for body, want := range map[string]error{
		fmt.Sprintf(document, "InternalError"): nil, fmt.Sprintf(document, "AccessDenied"): fs.ErrPermission,
		"<html>Log in</html>": errNotS3, "": errNotS3,
	} {
		server, store := bucketWith(t, "a", "b")
		server.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
			server.Intercept(nil)
			fmt.Fprint(w, body)
			return true
		})
		found, err := Match(t.Context(), store, "*")
		if require.ErrorIs(t, err, want, body); want == nil {
			require.Len(t, found, 2)
		}
	}
}

func TestStoresShareConnections(t *testing.T) {
	server, _ := bucketWith(t, "a")
	clients := make(chan string, 20)
	server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		clients <- r.RemoteAddr
		return false
	})
	distinct := make(map[string]bool)
	for range cap(clients) {
		store, err := Open(server.URL("bucket") + "&region=us-east-1")
		require.NoError(t, err)
		require.NoError(t, store.Delete(t.Context(), "a"))
		distinct[<-clients] = true
	}
	require.Less(t, len(distinct), cap(clients)/2)
}

func TestMatchSkipsHiddenNames(t *testing.T) {
	_, store := bucketWith(t, "a", "_SUCCESS", ".a.crc", "b.part", "_temporary/a", "_k=1/a", "k=x.part/a")
	for pattern, want := range map[string][]Object{
		"*": {{Name: "a"}}, "_*": {{Name: "_SUCCESS"}}, "*.part": {{Name: "b.part"}}, "*/*": {{Name: "_k=1/a"}, {Name: "k=x.part/a"}},
	} {
		found, err := Match(t.Context(), store, pattern)
		require.NoError(t, err)
		require.Equal(t, want, found, pattern)
	}
}
