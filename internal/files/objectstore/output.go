package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"strconv"
)

// Output is the target of an export: one file, or a directory of files. Readers see none of its files before Publish. It is not
// safe for concurrent use.
type Output interface {
	// Create begins a file in a subdirectory of the target. dir is empty if the target is the file itself. Each dir is used once.
	Create(ctx context.Context, dir string) (io.WriteCloser, error)
	// Publish makes the files visible and durable. All must have been closed. It returns an *ExistsError if the target is taken,
	// also by a concurrent export.
	Publish(ctx context.Context) error
	// Close removes whatever has not been published, even if ctx is done.
	Close(ctx context.Context) error
	// Buffer is the most memory that a file holds until it is closed.
	Buffer() int64
}

// OutputOptions describe an Output.
type OutputOptions struct {
	// Divided makes the target a directory. The names of its files end with Suffix.
	Divided bool
	Suffix  string
	// Overwrite allows an existing target. A directory is replaced only if all of its files are named like those of an export.
	Overwrite bool
}

// ExistsError reports that the target of an Output is taken.
type ExistsError struct {
	Target string
	// Why is empty if OutputOptions.Overwrite would replace the target.
	Why string
}

// Error implements error.
func (e *ExistsError) Error() string {
	if e.Why == "" {
		return e.Target + " already exists"
	}
	return e.Target + " cannot be replaced: " + e.Why
}

// Is maps the error to fs.ErrExist.
func (*ExistsError) Is(target error) bool { return target == fs.ErrExist }

// exportedName matches the files of a divided export, and those that DuckDB writes by default.
var exportedName = regexp.MustCompile(`^(?:[^/=]+=[^/]*/)+data_([0-9]{1,9})\.(?:parquet|csv|csv\.gz|csv\.zst)$`)

// replacedMax bounds the files of a directory that an export replaces.
const replacedMax = 100_000

// fileName returns the name of a file within a divided target.
func (o OutputOptions) fileName(dir string, number int) (string, error) {
	name := path.Join(dir, fmt.Sprintf("data_%d%s", number, o.Suffix))
	if !exportedName.MatchString(name) || path.Dir(name) != dir {
		return "", &fs.PathError{Op: "create", Path: name, Err: fs.ErrInvalid}
	}
	return name, validName("create", name)
}

// previous collects the files that a divided target has before an export.
type previous struct {
	OutputOptions
	target string
	names  []string
	next   int // a number that none of them has
}

// add returns an error unless the export may replace a file.
func (p *previous) add(name string) error {
	match := exportedName.FindStringSubmatch(name)
	switch {
	case match == nil:
		return &ExistsError{p.target, "it has files that no export has written"}
	case !p.Overwrite:
		return &ExistsError{Target: p.target}
	case len(p.names) == replacedMax:
		return &ExistsError{p.target, fmt.Sprintf("it has more than %d files", replacedMax)}
	}
	number, err := strconv.Atoi(match[1])
	p.names, p.next = append(p.names, name), max(p.next, number+1)
	return err
}

var errOpenFile = errors.New("a file of the export has not been closed")
