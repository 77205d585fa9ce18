// Package objectstoretest provides a fake S3 server for tests. It implements the part of the protocol that package objectstore
// uses.
package objectstoretest

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/md5" // S3's entity tags
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// The credentials for a Server. It rejects requests with any other access key, but does not verify signatures.
const (
	AccessKey = "test-key"
	SecretKey = "test+secret/key"
)

// Server is an in-memory S3 server. Every bucket exists implicitly. It is safe for concurrent use: mu guards the fields below it
// and serializes requests.
type Server struct {
	http *httptest.Server

	mu       sync.Mutex
	objects  map[string][]byte // by bucket/name
	uploads  map[string]map[int][]byte
	metadata map[string]http.Header // by bucket/name, and by the ID of an upload
	uploadID int
	breakAt  int64
	requests map[string]int
	hook     func(w http.ResponseWriter, r *http.Request) bool
}

// Start runs a server on 127.0.0.1 until the test ends.
func Start(t testing.TB) *Server {
	s := &Server{objects: make(map[string][]byte), uploads: make(map[string]map[int][]byte), requests: make(map[string]int)}
	s.metadata = make(map[string]http.Header)
	s.http = httptest.NewUnstartedServer(s)
	s.http.Config.BaseContext = func(net.Listener) context.Context { return t.Context() } // Close waits for the handlers
	s.http.Start()
	t.Cleanup(s.http.Close)
	return s
}

// URL returns the s3:// URL of BUCKET/PREFIX, with credentials and endpoint.
func (s *Server) URL(location string) string {
	return "s3://" + location + "?access-key=" + AccessKey + "&secret-access-key=" + SecretKey + "&endpoint=" + s.http.URL
}

// Endpoint returns the HTTP URL of the server.
func (s *Server) Endpoint() string { return s.http.URL }

// BreakDownloads truncates every response with object data after the given number of bytes. 0 turns that off.
func (s *Server) BreakDownloads(after int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.breakAt = after
}

// Intercept has hook called first for every request, possibly concurrently. If hook returns true, it has handled the request.
func (s *Server) Intercept(hook func(w http.ResponseWriter, r *http.Request) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hook = hook
}

// Requests returns the number of requests received with the given HTTP method.
func (s *Server) Requests(method string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests[method]
}

// Objects returns the names of all objects as bucket/name, sorted.
func (s *Server) Objects() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.objects))
}

// Change replaces the content of an object, to simulate corruption.
func (s *Server) Change(name string, change func([]byte) []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects[name] = change(bytes.Clone(s.objects[name]))
}

// Remove deletes an object.
func (s *Server) Remove(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.objects, name)
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := readBody(r)
	if err != nil {
		WriteError(w, http.StatusBadRequest, "IncompleteBody")
		return
	}
	s.mu.Lock()
	s.requests[r.Method]++
	hook := s.hook
	s.mu.Unlock()
	if hook != nil && hook(w, r) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	name, q := strings.TrimPrefix(r.URL.Path, "/"), r.URL.Query()
	bucket, key, _ := strings.Cut(name, "/")
	switch {
	case !strings.Contains(r.Header.Get("Authorization"), "Credential="+AccessKey+"/"):
		WriteError(w, http.StatusForbidden, "AccessDenied")
	case r.Method == http.MethodPut && r.Header.Get("Content-Md5") != contentMD5(body): // required, as with Object Lock
		WriteError(w, http.StatusBadRequest, "InvalidRequest")
	case key == "" && q.Has("location"):
		writeXML(w, struct {
			XMLName xml.Name `xml:"LocationConstraint"`
		}{})
	case key == "":
		s.list(w, bucket+"/", q)
	case r.Header.Get("If-None-Match") == "*" && s.has(name):
		WriteError(w, http.StatusPreconditionFailed, "PreconditionFailed")
	case q.Has("uploads") || q.Has("uploadId"):
		s.multipart(w, r, name, body)
	case r.Method == http.MethodPut:
		s.objects[name], s.metadata[name] = body, r.Header
		w.Header().Set("ETag", etag(body))
	case r.Method == http.MethodDelete:
		delete(s.objects, name)
		w.WriteHeader(http.StatusNoContent)
	default:
		s.get(w, r, name)
	}
}

func (s *Server) has(name string) bool {
	_, ok := s.objects[name]
	return ok
}

func etag(b []byte) string {
	sum := md5.Sum(b)
	return `"` + hex.EncodeToString(sum[:]) + `"`
}

func contentMD5(b []byte) string {
	sum := md5.Sum(b)
	return base64.StdEncoding.EncodeToString(sum[:])
}

func writeXML(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/xml")
	_ = xml.NewEncoder(w).Encode(v) // the client may have disconnected
}

// WriteError responds with an S3 error document.
func WriteError(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	writeXML(w, struct {
		XMLName xml.Name `xml:"Error"`
		Code    string
		Message string
	}{Code: code, Message: code})
}

// readBody reads a request body and strips the chunk signatures of a streaming upload.
func readBody(r *http.Request) ([]byte, error) {
	if !strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING-") {
		return io.ReadAll(r.Body)
	}
	var out bytes.Buffer
	in := bufio.NewReader(r.Body)
	for {
		line, err := in.ReadString('\n')
		if err != nil {
			return nil, err
		}
		size, _, _ := strings.Cut(strings.TrimSpace(line), ";")
		n, err := strconv.ParseInt(size, 16, 64)
		if err != nil {
			return nil, err
		}
		if n == 0 {
			// net/http notices that a client has disconnected, and cancels the request's context, only after the end of the body.
			_, err := io.Copy(io.Discard, in)
			return out.Bytes(), err
		}
		if _, err := io.CopyN(&out, in, n); err != nil {
			return nil, err
		}
		if _, err := in.Discard(2); err != nil {
			return nil, err
		}
	}
}

type entry struct {
	Key  string
	Size int
	ETag string
}

// pageMax is the page size of a listing. It is small so that tests exercise pagination.
const pageMax = 10

func (s *Server) list(w http.ResponseWriter, bucket string, q url.Values) {
	out := struct {
		XMLName               xml.Name `xml:"ListBucketResult"`
		IsTruncated           bool
		NextContinuationToken string
		EncodingType          string
		Contents              []entry
	}{EncodingType: "url"}
	after, last := cmp.Or(q.Get("continuation-token"), q.Get("start-after")), ""
	for _, name := range slices.Sorted(maps.Keys(s.objects)) {
		key, ok := strings.CutPrefix(name, bucket)
		if !ok || !strings.HasPrefix(key, q.Get("prefix")) || key <= after {
			continue
		}
		if out.IsTruncated = len(out.Contents) == pageMax; out.IsTruncated {
			out.NextContinuationToken = last
			break
		}
		last = key
		out.Contents = append(out.Contents, entry{Key: url.QueryEscape(key), Size: len(s.objects[name]), ETag: etag(s.objects[name])})
	}
	writeXML(w, out)
}

func (s *Server) get(w http.ResponseWriter, r *http.Request, name string) {
	object, ok := s.objects[name]
	if !ok {
		WriteError(w, http.StatusNotFound, "NoSuchKey")
		return
	}
	w.Header().Set("ETag", etag(object))
	for key, values := range s.metadata[name] {
		if strings.HasPrefix(key, "X-Amz-Meta-") {
			w.Header()[key] = values
		}
	}
	w.Header().Set("Last-Modified", "Tue, 22 Dec 2026 10:00:00 GMT")
	if want := r.Header.Get("If-Match"); want != "" && want != etag(object) {
		WriteError(w, http.StatusPreconditionFailed, "PreconditionFailed")
		return
	}
	from, end, status := 0, len(object), http.StatusOK
	if text, ok := strings.CutPrefix(r.Header.Get("Range"), "bytes="); ok {
		var err error
		first, last, _ := strings.Cut(text, "-")
		if n, err := strconv.Atoi(last); err == nil {
			end = min(end, n+1)
		}
		if from, err = strconv.Atoi(first); err != nil || from >= end {
			WriteError(w, http.StatusRequestedRangeNotSatisfiable, "InvalidRange")
			return
		}
		status = http.StatusPartialContent
		w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", from, end-1, len(object)))
	}
	w.Header().Set("Content-Length", strconv.Itoa(end-from))
	w.WriteHeader(status)
	rest := object[from:end]
	if s.breakAt > 0 && int64(len(rest)) > s.breakAt {
		rest = rest[:s.breakAt] // a body shorter than Content-Length closes the connection
	}
	_, _ = w.Write(rest) // the client may have disconnected
}

func (s *Server) multipart(w http.ResponseWriter, r *http.Request, name string, body []byte) {
	method, q := r.Method, r.URL.Query()
	id := q.Get("uploadId")
	switch {
	case q.Has("uploads"):
		s.uploadID++
		id = strconv.Itoa(s.uploadID)
		s.uploads[id], s.metadata[id] = make(map[int][]byte), r.Header
		writeXML(w, struct {
			XMLName  xml.Name `xml:"InitiateMultipartUploadResult"`
			UploadId string   //nolint:revive // S3's name
		}{UploadId: id})
	case method == http.MethodDelete:
		delete(s.uploads, id)
		w.WriteHeader(http.StatusNoContent)
	case method == http.MethodPut:
		n, err := strconv.Atoi(q.Get("partNumber"))
		if err != nil || s.uploads[id] == nil {
			WriteError(w, http.StatusNotFound, "NoSuchUpload")
			return
		}
		s.uploads[id][n] = body
		w.Header().Set("ETag", etag(body))
	case s.uploads[id] == nil:
		WriteError(w, http.StatusNotFound, "NoSuchUpload")
	default:
		var object []byte
		for _, n := range slices.Sorted(maps.Keys(s.uploads[id])) {
			object = append(object, s.uploads[id][n]...)
		}
		s.objects[name], s.metadata[name] = object, s.metadata[id]
		delete(s.uploads, id)
		writeXML(w, struct {
			XMLName xml.Name `xml:"CompleteMultipartUploadResult"`
			Bucket  string
			ETag    string
		}{Bucket: strings.Split(name, "/")[0], ETag: etag(object)})
	}
}

// Uploads returns the number of multipart uploads that have been neither completed nor aborted.
func (s *Server) Uploads() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.uploads)
}
