package objectstore

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// Match returns the objects that match name, sorted by name. name may contain the wildcards of path.Match. It returns
// fs.ErrNotExist if there are none. If S3 denies the listing, a name without wildcards is returned unchecked and with size 0:
// reading it may be allowed.
func Match(ctx context.Context, store Store, name string) (found []Object, err error) {
	if name == "" {
		return nil, errors.New("the URL names no object: want s3://BUCKET/people.csv or a pattern such as s3://BUCKET/2026/*.csv")
	}
	prefix := name
	if at := strings.IndexAny(name, "*?["); at >= 0 {
		prefix = name[:at]
	}
	// List first even for a single object: Get alone would also fetch pages from web servers that are not S3.
	for o, err := range store.List(ctx, prefix) {
		if prefix == name && isAccessDenied(err) {
			return []Object{{Name: name}}, nil
		}
		if err != nil {
			return nil, err
		}
		if o.Name == name { // an exact match wins, even if the name contains wildcard characters
			return []Object{o}, nil
		}
		matches, err := path.Match(name, o.Name)
		if err != nil {
			return nil, err
		}
		if matches {
			found = append(found, o)
		}
	}
	if len(found) == 0 {
		return nil, fs.ErrNotExist
	}
	slices.SortFunc(found, func(a, b Object) int { return strings.Compare(a.Name, b.Name) })
	return found, nil
}
