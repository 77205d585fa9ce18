package objectstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// partBytes is the size of the parts in which large objects are uploaded; two are in memory. S3 takes 10,000 at most.
const partBytes = 16 << 20

// bucket is a Store in a bucket of S3, below a prefix.
type bucket struct {
	core         minio.Core
	creds        *credentials.Credentials
	name, prefix string // the prefix is empty or ends in a slash
	put          minio.PutObjectOptions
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

// download reads an object, and goes on where a connection broke.
type download struct {
	ctx      context.Context
	b        *bucket
	name     string
	body     io.ReadCloser
	etag     string // of what is being read: another object is an error
	at, size int64
	failures int // since something was read
}

// failuresMax is how often a download breaks, without any progress, until it is given up. Each attempt has retries of its own.
const failuresMax = 5

func (d *download) open() error {
	var o minio.GetObjectOptions
	if d.at > 0 {
		if err := errors.Join(o.SetRange(d.at, 0), o.SetMatchETag(d.etag)); err != nil {
			return err
		}
	}
	body, info, _, err := d.b.core.GetObject(d.ctx, d.b.name, d.b.prefix+d.name, o)
	if err != nil {
		return d.b.explain("read", d.name, err)
	}
	if d.body = body; d.at == 0 {
		d.etag, d.size = info.ETag, info.Size
	}
	return nil
}

// Read implements io.Reader.
func (d *download) Read(p []byte) (int, error) {
	for {
		n, err := d.body.Read(p)
		if d.at += int64(n); n > 0 {
			d.failures = 0
			return n, nil
		}
		switch {
		case err == nil && len(p) == 0, errors.Is(err, io.EOF) && d.at >= d.size:
			return 0, err
		case err == nil:
			continue
		case d.failures == failuresMax || d.ctx.Err() != nil:
			return 0, d.b.explain("read", d.name, err)
		}
		d.failures++
		_ = d.body.Close() // it is broken
		if err := d.open(); err != nil {
			return 0, err
		}
	}
}

// Close implements io.Closer.
func (d *download) Close() error { return d.body.Close() }

// Put implements Store.
func (b *bucket) Put(ctx context.Context, name string, write func(w io.Writer) error) error {
	if err := validName("create", name); err != nil {
		return err
	}
	from, to := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = to.CloseWithError(write(to)) // always nil
	}()
	err := b.upload(ctx, name, from)
	_ = from.CloseWithError(errors.Join(err, io.ErrClosedPipe)) // always nil; ends a writer that goes on
	<-done
	return err
}

// upload writes small objects with one request.
func (b *bucket) upload(ctx context.Context, name string, from io.Reader) error {
	var first bytes.Buffer
	size, err := io.CopyN(&first, from, partBytes)
	var all io.Reader
	switch {
	case err == nil:
		all, size = io.MultiReader(&first, from), -1
	case !errors.Is(err, io.EOF):
		return err
	default:
		all = bytes.NewReader(first.Bytes()) // which can be sent again
	}
	_, err = b.core.Client.PutObject(ctx, b.name, b.prefix+name, all, size, b.put)
	return b.explain("write", name, err)
}

// List implements Store.
func (b *bucket) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		for o := range b.core.Client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + prefix, Recursive: true}) {
			if o.Err != nil {
				yield(Object{}, b.explain("list", prefix, o.Err))
				return
			}
			if !yield(Object{Name: o.Key[len(b.prefix):], Size: o.Size}, nil) {
				return
			}
		}
		if err := context.Cause(ctx); err != nil {
			yield(Object{}, err)
		}
	}
}

// Delete implements Store.
func (b *bucket) Delete(ctx context.Context, name string) error {
	if err := validName("remove", name); err != nil {
		return err
	}
	return b.explain("delete", name, b.core.Client.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{}))
}

// explain says where an error happened, and which one it is for callers.
func (b *bucket) explain(op, name string, err error) error {
	if err == nil {
		return nil
	}
	var answer minio.ErrorResponse
	kind := error(nil)
	if errors.As(err, &answer) {
		switch answer.Code {
		case minio.NoSuchKey:
			kind = fs.ErrNotExist
		case minio.AccessDenied:
			kind = fs.ErrPermission
		}
	}
	err = fmt.Errorf("%s %s%s: %w", op, b, name, err)
	if kind == nil {
		return err
	}
	if creds, credsErr := b.creds.GetWithContext(nil); errors.Is(kind, fs.ErrPermission) && credsErr == nil && creds.SignerType.IsAnonymous() {
		err = fmt.Errorf("%w (no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)", err)
	}
	return &kindError{err, kind}
}

// kindError is an error that is one of package fs as well.
type kindError struct {
	error
	kind error
}

// Unwrap implements errors.Is.
func (e *kindError) Unwrap() []error { return []error{e.error, e.kind} }
