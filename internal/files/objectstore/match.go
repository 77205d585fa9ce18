package objectstore

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"strings"
)

// Match returns the objects that match name, which may contain the wildcards of path.Match. It returns fs.ErrNotExist if there are
// none.
func Match(ctx context.Context, store Store, name string) (found []Object, err error) {
	if name == "" {
		return nil, errors.New("the URL names no object: want s3://BUCKET/people.csv or a pattern such as s3://BUCKET/2026/*.csv")
	}
	prefix := name
	if at := strings.IndexAny(name, "*?["); at >= 0 {
		prefix = name[:at]
	}
	for o, err := range store.List(ctx, prefix) {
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
	return found, nil
}
