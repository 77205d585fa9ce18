package objectstore

import (
	"context"
	"errors"
	"io"
	"iter"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// bucket is a Store under a prefix of an S3 bucket.
type bucket struct {
	name, prefix string     // the prefix is empty or ends in a slash
	parameters   parameters // of the URL
	service      *service
	creds        *credentials.Credentials
	put          minio.PutObjectOptions
	transport    *transport
	backoff      backoff

	client   atomic.Pointer[client] // replaced if the bucket is in another region
	answered atomic.Bool            // the service has responded to a request
}

var _ Store = (*bucket)(nil)

// String implements Store.
func (b *bucket) String() string { return "s3://" + b.name + "/" + b.prefix }

// Get implements Store.
func (b *bucket) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := validName("open", name); err != nil {
		return nil, err
	}
	d := &download{ctx: ctx, b: b, name: name}
	return d, d.open()
}

// download reads an object and resumes after a broken or stalled connection.
type download struct {
	ctx          context.Context
	b            *bucket
	name         string
	body         io.ReadCloser
	etag         string // of the version being read; resuming fails if the object has changed
	offset, size int64
	failures     int // consecutive failures without progress
}

// failuresMax is the number of times that a download resumes without progress before it fails. Each attempt has its own retries.
const failuresMax = 5

func (d *download) open() error {
	var o minio.GetObjectOptions
	if d.offset > 0 {
		if err := errors.Join(o.SetRange(d.offset, 0), o.SetMatchETag(d.etag)); err != nil {
			return err
		}
	}
	return d.b.do(d.ctx, "read", d.name, func(c *client) error {
		body, info, _, err := c.GetObject(d.ctx, d.b.name, d.b.prefix+d.name, o)
		if err != nil {
			return err
		}
		if d.body = body; d.offset == 0 {
			d.etag, d.size = info.ETag, info.Size
		}
		return nil
	})
}

// Read implements io.Reader.
func (d *download) Read(p []byte) (int, error) {
	for {
		n, err := d.body.Read(p)
		if d.offset += int64(n); n > 0 {
			d.failures = 0
			return n, nil
		}
		switch {
		case err == nil && len(p) == 0, errors.Is(err, io.EOF) && d.offset >= d.size:
			return 0, err
		case err == nil:
			continue
		case d.failures == failuresMax || d.ctx.Err() != nil:
			return 0, d.b.wrapError(d.ctx, "read", d.name, err)
		}
		d.failures++
		_ = d.body.Close() // already broken
		if err := d.open(); err != nil {
			return 0, err
		}
	}
}

// Close implements io.Closer.
func (d *download) Close() error { return d.body.Close() }

// List implements Store.
func (b *bucket) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		for v, err := range b.Versions(ctx, prefix) {
			if !yield(v.Object, err) {
				return
			}
		}
	}
}

// Versions implements Versioned.
func (b *bucket) Versions(ctx context.Context, prefix string) iter.Seq2[Version, error] {
	return func(yield func(Version, error) bool) {
		l := &listing{b: b, prefix: b.prefix + prefix, requested: b.prefix + prefix, yield: yield, seen: make(map[string]bool)}
		for !l.done {
			if err := b.do(ctx, "list", prefix, func(c *client) error { return l.resume(ctx, c) }); err != nil {
				yield(Version{}, err)
				return
			}
		}
	}
}

// listing is the state of a List call, which continues after a failed request.
type listing struct {
	b      *bucket
	prefix string
	// requested is prefix, or its folder if the service lists only folders, as Amazon's directory buckets do.
	requested string
	yield     func(Version, error) bool
	seen      map[string]bool // keys
	last      string          // key
	// unsorted is set if the service does not list in key order, as with Amazon's directory buckets. It cannot continue after a key.
	unsorted bool
	done     bool
}

// resume yields the objects that it has not seen. It returns nil for a transient failure that follows progress, so that the time
// for retries starts again.
func (l *listing) resume(ctx context.Context, c *client) error {
	start, seen := l.last, len(l.seen)
	if l.unsorted {
		start = ""
	}
	folder := l.prefix[:strings.LastIndexByte(l.prefix, '/')+1]
	options := minio.ListObjectsOptions{Prefix: l.requested, StartAfter: start, Recursive: true}
	for o := range c.ListObjectsIter(ctx, l.b.name, options) {
		switch {
		case l.requested != folder && minio.ToErrorResponse(o.Err).Code == "InvalidRequest":
			l.requested = folder
			return nil
		case o.Err != nil && len(l.seen) > seen && isTransient(o.Err):
			return nil
		case o.Err != nil:
			return o.Err
		case !strings.HasPrefix(o.Key, l.requested):
			return errNotS3
		case l.seen[o.Key], !strings.HasPrefix(o.Key, l.prefix):
			continue
		}
		l.seen[o.Key], l.last, l.unsorted = true, o.Key, l.unsorted || o.Key < l.last
		if !isFolderMarker(o.Key, o.Size) && !l.yield(Version{Object{o.Key[len(l.b.prefix):], o.Size}, o.ETag}, nil) {
			l.done = true
			return nil
		}
	}
	l.done = ctx.Err() == nil
	return ctx.Err()
}

// isFolderMarker reports whether an object only represents a folder. Web consoles and Hadoop create such objects.
func isFolderMarker(key string, size int64) bool {
	return strings.HasSuffix(key, "/") || size == 0 && strings.HasSuffix(key, "_$folder$")
}

// Delete implements Store.
func (b *bucket) Delete(ctx context.Context, name string) error {
	if err := validName("remove", name); err != nil {
		return err
	}
	return b.do(ctx, "delete", name, func(c *client) error {
		return c.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{})
	})
}
