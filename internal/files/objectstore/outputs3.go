package objectstore

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"golang.org/x/sync/errgroup"
)

const (
	// LockName exists while the files of a divided export are published. Readers of datasets skip names with an underscore.
	LockName = "_INCOMPLETE"
	// ownerKey is the metadata in which an object has the ID of its export.
	ownerKey = "Scree-Export"
	// settleTimeout bounds the requests that must not be interrupted, because their outcome would be unknown.
	settleTimeout = 10 * time.Minute
	requestsMax   = 16
)

// bucketOutput is an Output in S3.
//
// Its files are multipart uploads, which are invisible until they are completed. Completion is conditional unless it may
// overwrite. S3 cannot publish several objects at once. A divided export therefore first creates markers: a lock against other
// exports, and in each old and new partition a file that is not valid, at which readers of that partition fail. It then completes
// the uploads under names that the old files do not have, and deletes the old files and the markers. A crash meanwhile leaves the
// markers, and all old files or all new ones.
type bucketOutput struct {
	OutputOptions
	b      *bucket
	name   string // of a single file
	id     string
	number int // in the names of the files
	files  []*pendingUpload
}

// pendingUpload is a file of a bucketOutput.
type pendingUpload struct {
	upload
	divided, closed, completed bool
}

// OpenOutput returns the Output for an s3:// URL, or ErrEndpoint.
func (p Policy) OpenOutput(ctx context.Context, url string, o OutputOptions) (Output, error) {
	out := &bucketOutput{OutputOptions: o, id: rand.Text()}
	if !o.Divided {
		url, out.name = Split(url)
	}
	store, err := p.Open(url)
	if err != nil {
		return nil, err
	}
	var ok bool
	if out.b, ok = store.(*bucket); !ok {
		return nil, fmt.Errorf("%s is not in S3", store)
	}
	out.b.put.UserMetadata = map[string]string{ownerKey: out.id}
	if o.Divided {
		old, err := out.listPrevious(ctx, false)
		out.number = old.next
		return out, err
	}
	if err := validName("create", out.name); err != nil {
		return nil, err
	}
	// As for reading, the listing shows that the endpoint is S3, and not any web server that accepts PUT.
	for found, err := range out.b.List(ctx, out.name) {
		switch {
		case isAccessDenied(err): // writing may be allowed, and is conditional
		case err != nil:
			return nil, err
		case found.Name == out.name && !o.Overwrite:
			return nil, &ExistsError{Target: out.target()}
		}
	}
	return out, nil
}

func (o *bucketOutput) target() string { return Redact(o.b.String() + o.name) }

func (o *bucketOutput) lockedError() error {
	return &ExistsError{o.target(), "another export is writing it, or was interrupted and has left " + LockName}
}

// listPrevious returns the files at a divided target, or an error if the export may not replace them.
func (o *bucketOutput) listPrevious(ctx context.Context, locked bool) (*previous, error) {
	old := &previous{OutputOptions: o.OutputOptions, target: o.target()}
	for found, err := range o.b.List(ctx, "") {
		switch {
		case err != nil, found.Name == LockName && locked:
		case found.Name == LockName, strings.HasPrefix(path.Base(found.Name), guardName):
			err = o.lockedError()
		default:
			err = old.add(found.Name)
		}
		if err != nil {
			return old, err
		}
	}
	return old, nil
}

// Buffer implements Output.
func (*bucketOutput) Buffer() int64 { return partBytes }

// Create implements Output.
func (o *bucketOutput) Create(ctx context.Context, dir string) (_ io.WriteCloser, err error) {
	f := &pendingUpload{upload: upload{ctx: ctx, b: o.b, name: o.name, exclusive: o.Divided || !o.Overwrite}, divided: o.Divided}
	if o.Divided {
		if f.name, err = o.fileName(dir, o.number); err != nil {
			return nil, err
		}
	}
	o.files = append(o.files, f)
	return f, nil
}

// Close implements io.Closer. A single file that fits in a part waits in memory for Publish.
func (f *pendingUpload) Close() error {
	if f.closed = true; f.err == nil && (f.divided || f.id != "") {
		f.err = f.sendPart()
		f.buf = bytes.Buffer{}
	}
	return f.err
}

// Publish implements Output.
func (o *bucketOutput) Publish(ctx context.Context) error {
	if slices.ContainsFunc(o.files, func(f *pendingUpload) bool { return !f.closed }) {
		return errOpenFile
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	settle, cancel := context.WithTimeout(context.WithoutCancel(ctx), settleTimeout)
	defer cancel()
	if !o.Divided {
		return o.complete(settle, o.files[0])
	}
	if err := o.mark(settle, LockName); errors.Is(err, fs.ErrExist) {
		return o.lockedError()
	} else if err != nil {
		return err
	}
	old, err := o.listPrevious(ctx, true)
	if err == nil && old.next > o.number {
		err = &ExistsError{o.target(), "another export has written it meanwhile"}
	}
	if err != nil {
		return errors.Join(err, o.b.Delete(settle, LockName))
	}
	return o.replace(ctx, settle, old.names)
}

// guardName begins the name of the marker that is not a valid file, and guardText is its content. As CSV, it has an open quote.
const (
	guardName = "incomplete-export"
	guardText = "\"The export of this directory is not complete.\xff\n"
)

// replace publishes the files of a divided export that holds the lock, and releases that. Only ctx is interrupted by the user.
func (o *bucketOutput) replace(ctx, settle context.Context, old []string) error {
	var created, guards []string
	for _, f := range o.files {
		created = append(created, f.name)
	}
	for _, name := range slices.Concat(created, old) {
		_, suffix, _ := strings.Cut(path.Base(name), ".")
		guards = append(guards, path.Join(path.Dir(name), guardName+"."+suffix))
	}
	slices.Sort(guards)
	guards = slices.Compact(guards)
	err := each(ctx, guards, func(name string) error { return o.mark(settle, name) })
	if err == nil {
		err = each(ctx, o.files, func(f *pendingUpload) error { return o.complete(settle, f) })
	}
	obsolete, state := old, "the new files are complete"
	if err != nil {
		obsolete, state = created, "the old files are unchanged"
	}
	for _, names := range [][]string{obsolete, guards, {LockName}} {
		if failure := each(settle, names, func(name string) error { return o.b.Delete(settle, name) }); failure != nil {
			return errors.Join(err, fmt.Errorf("%s, but %s is still marked with %s: %w", state, o.target(), LockName, failure))
		}
	}
	return err
}

// each calls fn concurrently, until a call fails or ctx is done.
func each[T any](ctx context.Context, items []T, fn func(T) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(requestsMax)
	for _, item := range items {
		group.Go(func() error {
			if err := context.Cause(ctx); err != nil {
				return err
			}
			return fn(item)
		})
	}
	return group.Wait()
}

// mark creates a marker that must not exist.
func (o *bucketOutput) mark(ctx context.Context, name string) error {
	f := &pendingUpload{upload: upload{b: o.b, name: name, exclusive: true}}
	f.buf.WriteString(guardText)
	return o.complete(ctx, f)
}

// complete makes a file visible. If a response is lost, the repeated request fails although the first has succeeded, so the object
// itself must show who has written it.
func (o *bucketOutput) complete(ctx context.Context, f *pendingUpload) error {
	f.ctx = ctx
	err := f.commit()
	if answer, refused := errors.AsType[*serviceError](err); refused && f.exclusive && answer.status == http.StatusNotImplemented {
		err = o.commitIfAbsent(ctx, f)
	}
	if answer, refused := errors.AsType[*serviceError](err); err != nil && o.owns(ctx, f.name) {
		err = nil
	} else if refused && (answer.status == http.StatusPreconditionFailed || answer.code == "ConditionalRequestConflict") {
		err = &ExistsError{Target: o.target()}
	}
	f.completed = err == nil
	return err
}

// commitIfAbsent replaces the condition of a request for a service that has none. It does not exclude a concurrent export.
func (o *bucketOutput) commitIfAbsent(ctx context.Context, f *pendingUpload) error {
	switch _, err := o.b.Stat(ctx, f.name); {
	case err == nil:
		return &ExistsError{Target: o.target()}
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	f.exclusive = false
	return f.commit()
}

// owns reports whether an object is known to be from this export.
func (o *bucketOutput) owns(ctx context.Context, name string) (own bool) {
	ctx, cancel := context.WithTimeout(ctx, abortTimeout)
	defer cancel()
	return o.b.do(ctx, "check", name, func(c *client) error {
		info, err := c.StatObject(ctx, o.b.name, o.b.prefix+name, minio.StatObjectOptions{})
		own = info.UserMetadata[ownerKey] == o.id
		return err
	}) == nil && own
}

// Close implements Output.
func (o *bucketOutput) Close(ctx context.Context) error {
	return each(context.WithoutCancel(ctx), o.files, func(f *pendingUpload) error {
		if f.id == "" || f.completed {
			return nil
		}
		return f.abort()
	})
}
