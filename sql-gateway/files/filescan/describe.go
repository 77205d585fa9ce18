package filescan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// Table describes the files of a table function.
type Table struct {
	Format  Format
	Columns []Column
	Files   []File
	// Rows is an estimate, and Bytes the size of the files.
	Rows, Bytes int64
	// Warnings says what is left out of the sample, or changed.
	Warnings []string
	// Guess is true if the columns are those of a sample that lacks some rows. A scan may then fail with a tabular.GuessError.
	Guess bool

	options  []Option
	settings *settings
	opener   *opener
	// sources has the names that the stored columns have in the files. That includes those that directories override.
	sources []string
	layout  textLayout
	footers map[int]*footer // of the first files
	planned []atomic.Bool   // for each file, whether a plan has kept it
}

// Column is a column of a Table.
type Column struct {
	Name string
	// Type is its type in MySQL's spelling.
	Type string
	// Hidden is true for a column that * does not include.
	Hidden bool
	// Distinct and Width estimate the number of different values and their average size. They are 0 if that is unknown.
	Distinct int64
	Width    int
	// Min and Max bound the numbers and times of a column, with TIMESTAMPs in UTC. They are NULL if that is unknown.
	Min, Max datum.Datum

	origin origin
}

// origin says where the values of a column come from.
type origin struct {
	Role role
	// Source is the index in Table.sources of a stored column, and Key the name of a directory's column.
	Source int
	Key    string
	Rule   tabular.Rule
}

type role uint8

const (
	stored role = iota
	directory
	filename
	rowNumber
)

// isConstant reports whether all rows of a file have the same value.
func (o *origin) isConstant() bool { return o.Role == directory || o.Role == filename }

const (
	columnsMax  = 4096
	warningsMax = 20

	filenameColumn, rowNumberColumn = "filename", "file_row_number"
)

// Field returns the column's type. Text has the collation utf8mb4_0900_ai_ci.
func (c *Column) Field() *tipb.FieldType { return fieldOf(c.Type) }

// Remote reports whether all files are in S3.
func (t *Table) Remote() bool {
	return !slices.ContainsFunc(t.Files, func(f File) bool { return f.Location == localFile })
}

// Describe finds the files of patterns, and their columns.
func (ty *Typing) Describe(ctx context.Context, a Access, f Format, patterns []string, options []Option) (*Table, error) {
	s, err := parseOptions(f, options)
	if err != nil {
		return nil, err
	} else if len(patterns) == 0 {
		return nil, errors.New("the list of files is empty")
	}
	l := lister{opener: newOpener(a, nil, new(Counters))}
	defer l.opener.memory.release()
	for _, pattern := range patterns {
		if err := l.add(ctx, pattern); err != nil {
			return nil, err
		}
	}
	t := &Table{Format: f, Files: l.files, options: options, settings: s, opener: l.opener, planned: make([]atomic.Bool, len(l.files))}
	for _, file := range t.Files {
		t.Bytes += file.Size
	}
	if f == Parquet {
		err = t.describeParquet(ctx)
	} else {
		err = t.describeText(ctx, ty.Whole, ty.scanned)
	}
	if f != Parquet {
		ty.sampled = append(ty.sampled, t)
	}
	if err == nil {
		err = t.addPathColumns(ctx)
	}
	if err == nil {
		err = checkWidth(len(t.Columns))
	}
	if err != nil {
		return nil, err
	}
	for i := range t.Columns {
		c := &t.Columns[i]
		if ty.Stored {
			c.origin.Rule = c.origin.Rule.Narrowed(ty.InUTC, slices.Contains(ty.wide, c.Name))
		}
		if c.Type = c.origin.Rule.Type; c.Field() == nil {
			return nil, fmt.Errorf("column %s: the type %s is not supported", c.Name, c.Type)
		}
	}
	t.Warnings = t.Warnings[:min(len(t.Warnings), warningsMax)]
	return t, nil
}

func checkWidth(columns int) error {
	if columns > columnsMax {
		return fmt.Errorf("%w: the files have more than %d columns", ErrLimit, columnsMax)
	}
	return nil
}

func (t *Table) columnNamed(name string) int {
	return slices.IndexFunc(t.Columns, func(c Column) bool { return strings.EqualFold(c.Name, name) })
}

// addPathColumns adds the columns that are not in the files.
func (t *Table) addPathColumns(ctx context.Context) error {
	s := t.settings
	if s.rowNumber {
		if t.columnNamed(rowNumberColumn) >= 0 {
			return fmt.Errorf("%w: the files have a column %s", ErrOption, rowNumberColumn)
		}
		t.Columns = append(t.Columns, Column{Name: rowNumberColumn, origin: origin{Role: rowNumber, Rule: tabular.Rule{Type: "BIGINT"}}})
	}
	if err := t.addDirectories(ctx); err != nil {
		return err
	}
	rule, err := tabular.RuleOfTexts(ctx, filenameColumn, nil, "")
	if err != nil {
		return err
	}
	c := Column{
		Name: tabular.ColumnNames([]string{cmp.Or(s.filename, filenameColumn)})[0], Hidden: s.filename == "",
		Distinct: int64(len(t.Files)), Width: len(t.Files[0].Path), origin: origin{Role: filename, Rule: rule},
	}
	if t.columnNamed(c.Name) < 0 {
		t.Columns = append(t.Columns, c)
	} else if !c.Hidden {
		return fmt.Errorf("%w: the files have a column %s; filename='NAME' gives their paths another one", ErrOption, c.Name)
	}
	return nil
}
