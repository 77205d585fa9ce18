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

// partBytes is the part size of multipart uploads. Two parts are in memory at a time. S3 accepts at most 10,000 parts.
const partBytes = 16 << 20

// bucket is a Store under a prefix of an S3 bucket.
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

// download reads an object and resumes after a broken connection.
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
	body, info, _, err := d.b.core.GetObject(d.ctx, d.b.name, d.b.prefix+d.name, o)
	if err != nil {
		return d.b.wrapError("read", d.name, err)
	}
	if d.body = body; d.offset == 0 {
		d.etag, d.size = info.ETag, info.Size
	}
	return nil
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
			return 0, d.b.wrapError("read", d.name, err)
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

// Put implements Store.
func (b *bucket) Put(ctx context.Context, name string, write func(w io.Writer) error) error {
	if err := validName("create", name); err != nil {
		return err
	}
	from, to := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = to.CloseWithError(write(to)) // always returns nil
	}()
	err := b.upload(ctx, name, from)
	_ = from.CloseWithError(errors.Join(err, io.ErrClosedPipe)) // always returns nil; unblocks the writer
	<-done
	return err
}

// upload writes an object: with one request if it is smaller than a part, and as a multipart upload otherwise.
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
		all = bytes.NewReader(first.Bytes()) // seekable, so the request can be retried
	}
	_, err = b.core.Client.PutObject(ctx, b.name, b.prefix+name, all, size, b.put)
	return b.wrapError("write", name, err)
}

// List implements Store.
func (b *bucket) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		for o := range b.core.Client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + prefix, Recursive: true}) {
			if o.Err != nil {
				yield(Object{}, b.wrapError("list", prefix, o.Err))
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
	return b.wrapError("delete", name, b.core.Client.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{}))
}

// wrapError adds the operation and the object to err, and maps S3 error codes to fs.ErrNotExist and fs.ErrPermission.
func (b *bucket) wrapError(op, name string, err error) error {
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
	creds, credsErr := b.creds.GetWithContext(nil)
	if errors.Is(kind, fs.ErrPermission) && credsErr == nil && creds.SignerType.IsAnonymous() {
		err = fmt.Errorf("%w (no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)", err)
	}
	return &kindError{err, kind}
}

// kindError is an error that also matches a sentinel error of package fs.
type kindError struct {
	error
	kind error
}

// Unwrap lets errors.Is match both the error and its kind.
func (e *kindError) Unwrap() []error { return []error{e.error, e.kind} }
