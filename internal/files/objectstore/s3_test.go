package objectstore

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
)

// startBucket returns a server and a bucket on it that retries with short delays.
func startBucket(t *testing.T) (*objectstoretest.Server, *bucket) {
	server := objectstoretest.Start(t)
	server.Isolate(t)
	s, err := Open(server.URL("bucket/dir"))
	require.NoError(t, err)
	b := s.(*bucket)
	b.backoff.first, b.backoff.longest, b.backoff.connect = time.Microsecond, time.Millisecond, 0
	return server, b
}

// Errors have S3's code and the HTTP status, and nothing else from the response.
func TestErrorsOmitResponse(t *testing.T) {
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{400, "private page", "HTTP 400 Bad Request"},
		{500, "<html>private page</html>", "HTTP 500 Internal Server Error"},
		{403, "<Error><Code>InvalidAccessKeyId</Code><Message>private</Message></Error>", "InvalidAccessKeyId (HTTP 403)"},
		{400, "<Error><Code>A private page</Code></Error>", "HTTP 400 Bad Request"},
		{200, "<private><Contents><Size>private</Size></Contents></private>", "not that of an S3 service"},
		{200, "<a><Contents><Key>p</Key></Contents></a>", "not that of an S3 service"},
		{0, "private banner\r\n\r\n", "does not speak HTTP"},
	} {
		server, b := startBucket(t)
		server.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
			if c.status != 0 {
				w.WriteHeader(c.status)
				_, _ = io.WriteString(w, c.body)
			} else if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
				_, _ = io.WriteString(conn, c.body)
				_ = conn.Close()
			}
			return true
		})
		_, matchErr := Match(t.Context(), b, "a")
		_, getErr := b.Get(t.Context(), "a")
		for _, err := range []error{matchErr, getErr} {
			require.ErrorContains(t, err, c.want, c.body)
			require.NotContains(t, err.Error(), "private")
		}
	}
}

// Every kind of request outlasts many throttled attempts, and a listing continues where it failed.
func TestThrottledRequestsAreRetried(t *testing.T) {
	server, b := startBucket(t)
	var want []string
	for i := range 25 {
		want = append(want, fmt.Sprintf("many/%02d", i))
		server.Change("bucket/dir/"+want[i], func([]byte) []byte { return nil })
	}
	var requests, period atomic.Int64
	period.Store(15)
	server.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		throttle := requests.Add(1)%period.Load() != 0
		if throttle {
			objectstoretest.WriteError(w, http.StatusServiceUnavailable, "SlowDown")
		}
		return throttle
	})
	put(t, b, "small", []byte("text"))
	require.Equal(t, "text", string(get(t, b, "small")))
	require.Equal(t, want, names(t, b, "many/"))
	require.NoError(t, b.Delete(t.Context(), "small"))
	period.Store(2)
	large := bytes.Repeat([]byte("0123456789abcdef"), partBytes/16+1)
	put(t, b, "large", large)
	require.True(t, bytes.Equal(large, get(t, b, "large")))

	period.Store(1 << 60)
	b.backoff.patience = 0
	require.ErrorContains(t, b.Delete(t.Context(), "large"), "SlowDown (HTTP 503)")
}

// A listing that is not sorted has each object once, even if it fails halfway. Match sorts it.
func TestUnsortedListing(t *testing.T) {
	server, b := startBucket(t)
	var failed atomic.Bool
	server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		page := "<Contents><Key>dir/a</Key></Contents>"
		switch q := r.URL.Query(); {
		case q.Has("location"):
			return false
		case q.Get("start-after") != "":
			page = "<Contents><Key>dir/c</Key></Contents>"
		case q.Get("continuation-token") == "":
			page = "<IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>" +
				"<Contents><Key>dir/c</Key></Contents><Contents><Key>dir/b</Key></Contents>"
		case failed.CompareAndSwap(false, true):
			objectstoretest.WriteError(w, http.StatusServiceUnavailable, "SlowDown")
			return true
		}
		fmt.Fprintf(w, "<ListBucketResult>%s</ListBucketResult>", page)
		return true
	})
	found, err := Match(t.Context(), b, "*")
	require.NoError(t, err)
	require.True(t, failed.Load())
	require.Equal(t, []Object{{Name: "a"}, {Name: "b"}, {Name: "c"}}, found)
}

// A download that stalls resumes, and fails if it makes no more progress. So does a request without a response.
func TestStalledRequests(t *testing.T) {
	server, b := startBucket(t)
	put(t, b, "a", []byte("0123456789"))
	b.transport.receive = 50 * time.Millisecond
	stall := func(always bool) {
		server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			resumed := r.Header.Get("Range") != ""
			if resumed && !always {
				return false
			}
			w.Header().Set("Content-Length", "10")
			w.Header().Set("ETag", `"781e5e245d69b566979b86e28d23f2c7"`) // that of the object
			w.Header().Set("Last-Modified", "Tue, 22 Dec 2026 10:00:00 GMT")
			if !resumed {
				_, _ = io.WriteString(w, "0123")
			}
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
			return true
		})
	}
	stall(false)
	require.Equal(t, "0123456789", string(get(t, b, "a")))
	stall(true)
	r, err := b.Get(t.Context(), "a")
	require.NoError(t, err)
	_, err = io.ReadAll(r)
	require.ErrorIs(t, err, errStalled)
	require.NoError(t, r.Close())

	server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool { <-r.Context().Done(); return true })
	b.transport.send, b.backoff.patience = 50*time.Millisecond, 0
	require.ErrorIs(t, b.Put(t.Context(), "b", func(io.Writer) error { return nil }), errStalled)
}

// An error of the writer is not taken for the end of the object.
func TestWriterErrorsAbortUpload(t *testing.T) {
	server, b := startBucket(t)
	for size, cause := range map[int]error{1: io.EOF, partBytes + 1: io.ErrUnexpectedEOF} {
		require.ErrorIs(t, b.Put(t.Context(), "a", func(w io.Writer) error {
			_, err := w.Write(make([]byte, size))
			require.NoError(t, err)
			return cause
		}), cause)
	}
	require.Empty(t, server.Objects())
	require.Zero(t, server.Uploads())
}

// A single object is read without the right to list. The refusal of another web server does not lead to a download.
func TestMatchWithoutListing(t *testing.T) {
	server, b := startBucket(t)
	put(t, b, "a.csv", []byte("text"))
	denyListing := func(deny func(w http.ResponseWriter)) {
		server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path != "/bucket/" {
				return false
			}
			deny(w)
			return true
		})
	}
	denyListing(func(w http.ResponseWriter) { objectstoretest.WriteError(w, http.StatusForbidden, "AccessDenied") })
	found, err := Match(t.Context(), b, "a.csv")
	require.NoError(t, err)
	require.Equal(t, []Object{{Name: "a.csv"}}, found)
	_, err = Match(t.Context(), b, "*.csv")
	require.ErrorIs(t, err, fs.ErrPermission)
	denyListing(func(w http.ResponseWriter) { http.Error(w, "no index", http.StatusForbidden) })
	_, err = Match(t.Context(), b, "a.csv")
	require.ErrorIs(t, err, fs.ErrPermission)
}

func TestFolderMarkersAreNotObjects(t *testing.T) {
	server, b := startBucket(t)
	for _, name := range []string{"", "sub/", "sub_$folder$", "sub/a"} {
		server.Change("bucket/dir/"+name, func([]byte) []byte { return nil })
	}
	require.Equal(t, []string{"sub/a"}, names(t, b, ""))
}

// The region of the profile is tried first, and a bucket in another region still works.
func TestServiceCorrectsRegionOfProfile(t *testing.T) {
	server := objectstoretest.Start(t)
	server.Isolate(t)
	file := filepath.Join(t.TempDir(), "config")
	require.NoError(t, os.WriteFile(file, []byte("[default]\nregion = near\n"), 0o600))
	t.Setenv("AWS_CONFIG_FILE", file)
	var mu sync.Mutex
	var regions []string
	server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		region := strings.Split(r.Header.Get("Authorization"), "/")[2]
		mu.Lock()
		defer mu.Unlock()
		if regions = append(regions, region); region == "far" {
			return false
		}
		w.Header().Set("X-Amz-Bucket-Region", "far")
		objectstoretest.WriteError(w, http.StatusMovedPermanently, "PermanentRedirect")
		return true
	})
	s, err := Open(server.URL("bucket"))
	require.NoError(t, err)
	put(t, s, "a", []byte("text"))
	require.Equal(t, "text", string(get(t, s, "a")))
	mu.Lock()
	defer mu.Unlock()
	require.Equal(t, []string{"near", "far", "far"}, regions)
}

// Amazon's directory buckets refuse a prefix that does not end in a slash.
func TestDirectoryBucket(t *testing.T) {
	server, b := startBucket(t)
	for _, name := range []string{"in/a1", "in/a2", "in/b1", "out/a1"} {
		require.NoError(t, b.Put(t.Context(), name, func(w io.Writer) error { _, err := io.WriteString(w, name); return err }))
	}
	server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		prefix := r.URL.Query().Get("prefix")
		refuses := prefix != "" && !strings.HasSuffix(prefix, "/")
		if refuses {
			objectstoretest.WriteError(w, http.StatusBadRequest, "InvalidRequest")
		}
		return refuses
	})
	found, err := Match(t.Context(), b, "in/a*")
	require.NoError(t, err)
	require.Equal(t, []Object{{"in/a1", 5}, {"in/a2", 5}}, found)
	size, err := Size(t.Context(), Below(b, "out/"), "a1")
	require.NoError(t, err)
	require.EqualValues(t, 6, size)
}
