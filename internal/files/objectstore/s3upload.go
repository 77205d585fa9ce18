package objectstore

import (
	"bytes"
	"context"
	"crypto/md5" // S3's Content-MD5
	"encoding/base64"
	"errors"
	"io"
	"time"

	"github.com/minio/minio-go/v7"
)

const (
	// partBytes is the part size of multipart uploads. One part is in memory at a time. S3 accepts at most 10,000 parts.
	partBytes = 16 << 20
	// abortTimeout bounds the removal of the parts of a failed upload.
	// That of a cancelled one has cancelledTimeout, because a client is waiting for it.
	abortTimeout, cancelledTimeout = time.Minute, 5 * time.Second
)

// Put implements Store.
func (b *bucket) Put(ctx context.Context, name string, write func(w io.Writer) error) error {
	if err := validName("create", name); err != nil {
		return err
	}
	u := &upload{ctx: ctx, b: b, name: name}
	err := write(u)
	if err == nil {
		err = u.finish()
	}
	if err != nil && u.id != "" {
		return errors.Join(err, u.abort())
	}
	return err
}

// upload writes an object: with one request if it fits in a part, and as a multipart upload otherwise. Every request with data has
// a Content-MD5 header, which buckets with Object Lock require and which more services accept than the newer checksums.
type upload struct {
	ctx   context.Context
	b     *bucket
	name  string
	buf   bytes.Buffer
	id    string // of the multipart upload, once it has begun
	parts []minio.CompletePart
	err   error // of the first part that failed
	// exclusive makes the upload fail if the object exists.
	exclusive bool
}

// Write implements io.Writer.
func (u *upload) Write(p []byte) (written int, err error) {
	for len(p) > 0 && u.err == nil {
		if u.buf.Len() == partBytes {
			u.err = u.sendPart()
			continue
		}
		n := min(len(p), partBytes-u.buf.Len())
		u.buf.Write(p[:n])
		p, written = p[n:], written+n
	}
	return written, u.err
}

func (u *upload) key() string { return u.b.prefix + u.name }

func (u *upload) checksum() string {
	sum := md5.Sum(u.buf.Bytes())
	return base64.StdEncoding.EncodeToString(sum[:])
}

func (u *upload) sendPart() error {
	if u.id == "" {
		err := u.b.do(u.ctx, "write", u.name, func(c *client) (err error) {
			u.id, err = c.NewMultipartUpload(u.ctx, u.b.name, u.key(), u.b.put)
			return err
		})
		if err != nil {
			return err
		}
	}
	number, data, o := len(u.parts)+1, u.buf.Bytes(), minio.PutObjectPartOptions{Md5Base64: u.checksum()}
	return u.b.do(u.ctx, "write", u.name, func(c *client) error {
		part, err := c.PutObjectPart(u.ctx, u.b.name, u.key(), u.id, number, bytes.NewReader(data), int64(len(data)), o)
		if err == nil {
			u.parts = append(u.parts, minio.CompletePart{PartNumber: number, ETag: part.ETag})
			u.buf.Reset()
		}
		return err
	})
}

func (u *upload) finish() error {
	if u.err == nil && u.id != "" {
		u.err = u.sendPart()
	}
	return u.commit()
}

// commit creates the object: from the parts that have been sent, or else from the buffer.
func (u *upload) commit() error {
	if u.err != nil {
		return u.err
	}
	o := u.b.put
	if u.id != "" {
		o = minio.PutObjectOptions{ServerSideEncryption: u.b.put.ServerSideEncryption}
	}
	if u.exclusive {
		o.SetMatchETagExcept("*")
	}
	data, sum := u.buf.Bytes(), u.checksum()
	return u.b.do(u.ctx, "write", u.name, func(c *client) (err error) {
		if u.id == "" {
			_, err = c.PutObject(u.ctx, u.b.name, u.key(), bytes.NewReader(data), int64(len(data)), sum, "", o)
		} else {
			_, err = c.CompleteMultipartUpload(u.ctx, u.b.name, u.key(), u.id, u.parts, o)
		}
		return err
	})
}

// abort removes the parts, even if the context is done.
func (u *upload) abort() error {
	timeout := abortTimeout
	if u.ctx.Err() != nil {
		timeout = cancelledTimeout
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(u.ctx), timeout)
	defer cancel()
	return u.b.do(ctx, "abort the upload of", u.name, func(c *client) error {
		return c.AbortMultipartUpload(ctx, u.b.name, u.key(), u.id)
	})
}
