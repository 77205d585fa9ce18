package objectstore

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// Match returns the objects that match name, sorted by name. name may contain the wildcards of path.Match; see Hides. It
// returns fs.ErrNotExist if there are none. If S3 denies the listing, a name without wildcards is returned unchecked and with size
// 0: reading it may be allowed.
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
		if matches && !HidesPath(name, o.Name) {
			found = append(found, o)
		}
	}
	if len(found) == 0 {
		return nil, fs.ErrNotExist
	}
	slices.SortFunc(found, func(a, b Object) int { return strings.Compare(a.Name, b.Name) })
	return found, nil
}

// Hides reports whether an element of a pattern skips a name although its wildcards match. As in Spark, Hive and pyarrow, names
// that begin with an underscore or a point are those of markers and staging directories, unless they name a partition. A pattern
// finds them by beginning with that character too.
func Hides(element, name string) bool {
	return strings.IndexAny(name, "_.") == 0 && !strings.Contains(name, "=") && !strings.HasPrefix(element, name[:1])
}

// IsIncomplete reports whether a file that matches the last element of a pattern is still being written.
func IsIncomplete(element, name string) bool {
	return strings.HasSuffix(name, partSuffix) && !strings.HasSuffix(element, partSuffix)
}

// HidesPath is Hides and IsIncomplete for the path of a file that matches a pattern, element by element.
func HidesPath(pattern, name string) bool {
	elements, names := strings.Split(pattern, "/"), strings.Split(name, "/")
	for i := range min(len(elements), len(names)) {
		if Hides(elements[i], names[i]) {
			return true
		}
	}
	return IsIncomplete(pattern, name)
}
