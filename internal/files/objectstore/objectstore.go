// Package objectstore reads and writes files in a directory or in S3, and in what speaks S3's protocol.
//
//	store, err := objectstore.Open("s3://bucket/prefix?endpoint=https://s3.example.com")
//	err = store.Put(ctx, "part/1.csv", func(w io.Writer) error { ... })
//	r, err := store.Get(ctx, "part/1.csv")
//	for o, err := range store.List(ctx, "part/") { ... }
//
// A single file that a user names by its URL is read so:
//
//	place, name := objectstore.Split("s3://bucket/sales/2026.csv?region=eu-central-1")
//	store, err := objectstore.Open(place)
//	r, err := store.Get(ctx, name)
//
// # Places
//
// A place is a directory (/backups, file:///backups, local:///backups) or s3://BUCKET/PREFIX. These parameters of S3's URLs have the names that TiDB gives
// them; another one is an error.
//
//	access-key, secret-access-key, session-token   credentials
//	endpoint            URL of the service; default: $AWS_ENDPOINT_URL_S3, $AWS_ENDPOINT_URL, or that of AWS
//	region              default: $AWS_REGION, $AWS_DEFAULT_REGION, or what the service answers for the bucket
//	force-path-style    false: the bucket is a part of the host name; default true, except at AWS
//	storage-class, sse, sse-kms-key-id   of the objects that are written
//
// Credentials that are not in the URL come from $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY, or else from the profile $AWS_PROFILE of the shared
// credentials file (~/.aws/credentials). Without any, requests are anonymous, as public buckets take them. No metadata service is asked.
package objectstore

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"net/url"
	"path"
	"path/filepath"
	"strings"
)

// Store has the objects of a place. Their names are relative paths with slashes. Safe for concurrent use.
type Store interface {
	// Get reads an object from its beginning. The error is fs.ErrNotExist for one that does not exist.
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// Put creates or replaces an object with what write writes. It appears whole, and durable, when Put returns; after an error of write or of the
	// store there is none, or the one before. write runs in a goroutine of its own.
	Put(ctx context.Context, name string, write func(w io.Writer) error) error
	// List gives the objects whose names begin with a prefix, in the order of their names. An error is the last that the loop gets.
	List(ctx context.Context, prefix string) iter.Seq2[Object, error]
	// Delete removes an object; one that does not exist is no error.
	Delete(ctx context.Context, name string) error
	// String is the URL or path of the place, without credentials.
	String() string
}

// Object is an entry of a list.
type Object struct {
	Name string
	Size int64
}

// Open returns the store of a place, without asking it for anything yet. A directory need not exist.
func Open(place string) (Store, error) {
	if !IsURL(place) {
		return openDir(place)
	}
	// As other programs do with S3's URLs, names are taken as they are, without percent-encoding.
	scheme, rest, _ := strings.Cut(place, "://")
	rest, query, _ := strings.Cut(rest, "?")
	params, err := url.ParseQuery(strings.ReplaceAll(query, "+", "%2B")) // a plus sign in a secret key is meant as such
	if err != nil {
		return nil, fmt.Errorf("parameters of %s://%s: %w", scheme, rest, err)
	}
	switch scheme {
	case "s3":
		return openS3(rest, params)
	case "file", "local":
		if !filepath.IsAbs(rest) || len(params) > 0 {
			return nil, fmt.Errorf("%s://%s: want %s:///DIRECTORY", scheme, rest, scheme)
		}
		return openDir(rest)
	default:
		return nil, fmt.Errorf("unknown storage %s://: want a directory or s3://BUCKET/PREFIX", scheme)
	}
}

// IsURL reports whether a place is a URL, and not a path.
func IsURL(place string) bool { return strings.Contains(place, "://") }

// Split separates the URL or path of an object into its place and its name there.
func Split(object string) (place, name string) {
	if !IsURL(object) {
		return filepath.Split(object)
	}
	object, query, has := strings.Cut(object, "?")
	place, name = path.Split(object)
	if has {
		place += "?" + query
	}
	return place, name
}

// Join is the URL or path of a place below another one.
func Join(place, name string) string {
	if !IsURL(place) {
		return filepath.Join(place, filepath.FromSlash(name))
	}
	place, query, has := strings.Cut(place, "?")
	place = strings.TrimSuffix(place, "/") + "/" + name
	if has {
		place += "?" + query
	}
	return place
}

// validName refuses names that leave the place, or are none.
func validName(op, name string) error {
	if name == "." || !fs.ValidPath(name) {
		return &fs.PathError{Op: op, Path: name, Err: fs.ErrInvalid}
	}
	return nil
}
