package objectstore

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"strings"
)

// Match finds the objects of a name, which may have the wildcards of path.Match. The error is fs.ErrNotExist if there are none.
func Match(ctx context.Context, store Store, name string) (found []Object, err error) {
	if name == "" {
		return nil, errors.New("the URL names no object: s3://BUCKET/people.csv does, and s3://BUCKET/2026/*.csv several")
	}
	prefix := name
	if at := strings.IndexAny(name, "*?["); at >= 0 {
		prefix = name[:at]
	}
	for o, err := range store.List(ctx, prefix) {
		if err != nil {
			return nil, err
		}
		if o.Name == name { // also one whose name has such characters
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
	return found, nil
}
