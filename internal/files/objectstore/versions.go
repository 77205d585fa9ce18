package objectstore

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"net/http"

	"github.com/minio/minio-go/v7"
)

// Version is an object as it was at one time.
type Version struct {
	Object
	// Tag changes with the content.
	Tag string
}

// ErrChanged means that an object was replaced or deleted after it was listed.
var ErrChanged = errors.New("the file has changed while it was read")

// Versioned reads ranges of objects that must not change meanwhile. The stores of s3:// URLs implement it.
type Versioned interface {
	// Versions is Store.List with the objects' versions.
	Versions(ctx context.Context, prefix string) iter.Seq2[Version, error]
	// Stat returns the current version of an object, or fs.ErrNotExist.
	Stat(ctx context.Context, name string) (Version, error)
	// ReadRange fills p with the bytes at an offset, which must be within the object.
	ReadRange(ctx context.Context, v Version, p []byte, offset int64) error
}

var _ Versioned = (*bucket)(nil)

// Stat implements Versioned. Like Match, it asks for the object itself only after S3 has denied a listing.
func (b *bucket) Stat(ctx context.Context, name string) (v Version, err error) {
	if err := validName("open", name); err != nil {
		return v, err
	}
	for v, err := range b.Versions(ctx, name) {
		switch {
		case isAccessDenied(err):
			return b.head(ctx, name)
		case err != nil || v.Name == name:
			return v, err
		}
	}
	return v, b.describe("read", name, fs.ErrNotExist)
}

func (b *bucket) head(ctx context.Context, name string) (v Version, err error) {
	err = b.do(ctx, "read", name, func(c *client) error {
		info, err := c.StatObject(ctx, b.name, b.prefix+name, minio.StatObjectOptions{})
		v = Version{Object{name, info.Size}, info.ETag}
		return err
	})
	return v, err
}

// ReadRange implements Versioned. It continues after a broken connection.
func (b *bucket) ReadRange(ctx context.Context, v Version, p []byte, offset int64) error {
	if err := validName("open", v.Name); err != nil {
		return err
	}
	for changed := false; len(p) > 0; {
		var o minio.GetObjectOptions
		if err := o.SetRange(offset, offset+int64(len(p))-1); err != nil {
			return err
		}
		if tag := bareTag(v.Tag); tag != "" {
			o.Set("If-Match", `"`+tag+`"`)
		}
		err := b.do(ctx, "read", v.Name, func(c *client) error {
			body, info, _, err := c.GetObject(ctx, b.name, b.prefix+v.Name, o)
			if answer := minio.ToErrorResponse(err); err != nil {
				changed = answer.StatusCode == http.StatusPreconditionFailed || answer.Code == minio.NoSuchKey ||
					answer.StatusCode == http.StatusRequestedRangeNotSatisfiable
				return err
			}
			defer body.Close() //nolint:errcheck // only read
			// Not every service honours If-Match.
			if changed = v.Tag != "" && bareTag(info.ETag) != bareTag(v.Tag); changed || info.Size != int64(len(p)) {
				return errNotS3
			}
			n, err := io.ReadFull(body, p)
			if p, offset = p[n:], offset+int64(n); n > 0 { // after progress, the time for retries starts again
				return nil
			}
			return errors.Join(err, io.ErrUnexpectedEOF)
		})
		if changed {
			return b.describe("read", v.Name, ErrChanged)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// bareTag removes the quotes that an entity tag has in listings.
func bareTag(tag string) string {
	if n := len(tag); n >= 2 && tag[0] == '"' && tag[n-1] == '"' {
		return tag[1 : n-1]
	}
	return tag
}
