// Package objectstore reads and writes objects in a local directory, in S3 or in an S3-compatible service.
//
//	store, err := objectstore.Open("s3://bucket/prefix?endpoint=https://s3.example.com")
//	err = store.Put(ctx, "part/1.csv", func(w io.Writer) error { ... })
//	r, err := store.Get(ctx, "part/1.csv")
//	for o, err := range store.List(ctx, "part/") { ... }
//
// To read a single object by its URL:
//
//	location, name := objectstore.Split("s3://bucket/sales/2026.csv?region=eu-central-1")
//	store, err := objectstore.Open(location)
//	r, err := store.Get(ctx, name)
//
// # Locations
//
// A location is a directory (/backups, file:///backups, local:///backups) or s3://BUCKET/PREFIX. S3 URLs accept the following
// parameters, which are named as in TiDB. Any other parameter is an error.
//
//	access-key, secret-access-key, session-token   credentials
//	endpoint            URL of the service; default: $AWS_ENDPOINT_URL_S3, $AWS_ENDPOINT_URL, the profile, or AWS
//	region              default: $AWS_REGION, $AWS_DEFAULT_REGION, the profile, or the region that the service reports
//	force-path-style    false puts the bucket into the host name; default true, except for AWS
//	storage-class, sse, sse-kms-key-id   apply to the objects that are written
//
// If the URL has no credentials, they come from $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY, or else from the profile
// $AWS_PROFILE in the shared files (~/.aws/credentials and config), or else from the web identity in $AWS_WEB_IDENTITY_TOKEN_FILE.
// Without credentials, requests are anonymous, which public buckets accept. The instance metadata service is never queried. A
// server opens the URLs of its users through a Policy.
package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"net/url"
	"path"
	"path/filepath"
	"strings"
)

// Store provides access to the objects at a location. Object names are slash-separated relative paths. A Store is safe for
// concurrent use.
type Store interface {
	// Get opens an object for reading from the start. It returns fs.ErrNotExist if the object does not exist.
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// Put atomically creates or replaces an object with the output of write. The object is durable when Put returns. If write or
	// the store fails, the previous object, if any, remains.
	Put(ctx context.Context, name string, write func(w io.Writer) error) error
	// List yields the objects whose names start with prefix, each once and in no particular order. An error ends the sequence.
	// Folder markers and lost+found directories are left out.
	List(ctx context.Context, prefix string) iter.Seq2[Object, error]
	// Delete removes an object. It is not an error if the object does not exist.
	Delete(ctx context.Context, name string) error
	// String returns the URL or path of the location, without credentials.
	String() string
}

// Object is an entry that List yields.
type Object struct {
	Name string
	Size int64
}

// Size returns the size of an object that the process may read. store must be neither encrypted nor limited.
func Size(ctx context.Context, store Store, name string) (size int64, err error) {
	in, err := store.Get(ctx, name)
	if err != nil {
		return 0, err
	}
	switch in := in.(type) {
	case *download:
		size = in.size
	case io.Seeker:
		size, err = in.Seek(0, io.SeekEnd)
	default:
		err = fmt.Errorf("the size of %s in %s is unknown", name, store)
	}
	return size, errors.Join(err, in.Close())
}

// Open returns the Store for a location without accessing it. A directory need not exist.
func Open(location string) (Store, error) { return open(location, nil) }

func open(location string, policy *Policy) (Store, error) {
	if !IsURL(location) {
		return openDir(location)
	}
	// Like other S3 tools, use the path literally, without percent-decoding.
	scheme, rest, _ := strings.Cut(location, "://")
	rest, query, _ := strings.Cut(rest, "?")
	params, err := url.ParseQuery(strings.ReplaceAll(query, "+", "%2B")) // keep plus signs, which occur in secret keys
	if err != nil {                                                      // err may quote a part of a key
		return nil, fmt.Errorf("invalid parameters in %s: separate them with &, and write %% as %%25", Redact(location))
	}
	switch scheme {
	case "s3":
		return openS3(rest, params, policy)
	case "file", "local":
		if !filepath.IsAbs(rest) || len(params) > 0 {
			return nil, fmt.Errorf("%s://%s: want %s:///DIRECTORY", scheme, rest, scheme)
		}
		return openDir(rest)
	default:
		return nil, fmt.Errorf("unknown storage %s://: want a directory or s3://BUCKET/PREFIX", scheme)
	}
}

// IsURL reports whether a location is a URL rather than a path.
func IsURL(location string) bool { return strings.Contains(location, "://") }

// LocalPath returns the path that location names on this machine, either directly or as a file:// or local:// URL.
func LocalPath(location string) (_ string, ok bool) {
	scheme, rest, isURL := strings.Cut(location, "://")
	if !isURL {
		return location, true
	}
	return rest, scheme == "file" || scheme == "local"
}

// CutParameters splits a URL that may have wildcards. A question mark begins the parameters if an equals sign follows it before the
// next slash or question mark. Otherwise it is a wildcard.
func CutParameters(pattern string) (path, parameters string) {
	for at := 0; IsURL(pattern); {
		n := strings.IndexByte(pattern[at:], '?')
		if n < 0 {
			break
		}
		at += n + 1
		if n := strings.IndexAny(pattern[at:], "=/?"); n >= 0 && pattern[at+n] == '=' {
			return pattern[:at-1], pattern[at:]
		}
	}
	return pattern, ""
}

// Split splits the URL or path of an object into its location and its name within that location.
func Split(object string) (location, name string) {
	if !IsURL(object) {
		return filepath.Split(object)
	}
	object, query, has := strings.Cut(object, "?")
	location, name = path.Split(object)
	if has {
		location += "?" + query
	}
	return location, name
}

// Join returns the URL or path of name under location. It keeps the parameters of a URL.
func Join(location, name string) string {
	if !IsURL(location) {
		return filepath.Join(location, filepath.FromSlash(name))
	}
	location, query, has := strings.Cut(location, "?")
	location = strings.TrimSuffix(location, "/") + "/" + name
	if has {
		location += "?" + query
	}
	return location
}

// validName returns an error if name is not a valid relative path or would escape the location.
func validName(op, name string) error {
	if name == "." || !fs.ValidPath(name) {
		return &fs.PathError{Op: op, Path: name, Err: fs.ErrInvalid}
	}
	return nil
}
