package objectstore

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"golang.org/x/net/http/httpproxy"
)

// proxyFor returns the proxy for a URL. It reads the environment when the program starts, because the scree command later
// overwrites NO_PROXY to keep cluster traffic away from proxies.
var proxyFor = httpproxy.FromEnvironment().ProxyFunc()

// errStalled ends a request that makes no progress.
var errStalled = errors.New("the connection stalled")

// transport is an http.RoundTripper that cancels stalled requests. Time that the caller spends between reads does not count.
type transport struct {
	next http.RoundTripper
	// send limits a pause while the request is sent, and the wait for the response. receive limits a pause in the response body.
	send, receive time.Duration
}

// connections is the pool of the process. A Store is opened for each statement and never closed, so it must have none of its own.
var connections = sync.OnceValues(func() (*http.Transport, error) {
	pool, err := minio.DefaultTransport(true) // it serves http:// too
	if err != nil {
		return nil, err
	}
	pool.Proxy = func(r *http.Request) (*url.URL, error) { return proxyFor(r.URL) }
	pool.ResponseHeaderTimeout = 0
	pool.MaxIdleConnsPerHost = 32 // the concurrent requests of a scan
	return pool, nil
})

func newTransport() (*transport, error) {
	next, err := connections()
	return &transport{next: next, send: time.Minute, receive: 20 * time.Second}, err
}

// RoundTrip implements http.RoundTripper.
func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	var answered atomic.Bool // the request body may still be read after the response has arrived
	timer := time.AfterFunc(t.send, func() {
		if !answered.Load() {
			cancel(errStalled)
		}
	})
	r = r.WithContext(ctx)
	if r.Body != nil && r.ContentLength != 0 {
		r.Body = &requestBody{r.Body, func() { timer.Reset(t.send) }}
	}
	response, err := t.next.RoundTrip(r)
	answered.Store(true)
	timer.Stop()
	if err != nil {
		err = stallOr(ctx, err)
		cancel(nil)
		return nil, err
	}
	response.Body = &responseBody{response.Body, ctx, cancel, t.receive}
	return response, nil
}

// stallOr returns errStalled if that has ended ctx, and err otherwise.
func stallOr(ctx context.Context, err error) error {
	if errors.Is(context.Cause(ctx), errStalled) {
		return errStalled
	}
	return err
}

type requestBody struct {
	io.ReadCloser
	progress func()
}

// Read implements io.Reader.
func (b *requestBody) Read(p []byte) (int, error) {
	b.progress()
	return b.ReadCloser.Read(p)
}

type responseBody struct {
	body   io.ReadCloser
	ctx    context.Context
	cancel context.CancelCauseFunc
	limit  time.Duration
}

// Read implements io.Reader.
func (b *responseBody) Read(p []byte) (int, error) {
	timer := time.AfterFunc(b.limit, func() { b.cancel(errStalled) })
	n, err := b.body.Read(p)
	timer.Stop()
	if err != nil && !errors.Is(err, io.EOF) {
		err = stallOr(b.ctx, err)
	}
	return n, err
}

// Close implements io.Closer.
func (b *responseBody) Close() error {
	defer b.cancel(nil)
	return b.body.Close()
}
