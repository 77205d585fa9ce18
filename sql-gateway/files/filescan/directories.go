package filescan

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// directoriesOf returns the values of a file's key=value directories by their keys. NULL is nil. Of equal keys, the last counts.
func directoriesOf(f *File) map[string]*string {
	values := make(map[string]*string)
	for name := range strings.SplitSeq(path.Dir(f.Name), "/") {
		key, value, found := strings.Cut(name, "=")
		if !found || key == "" {
			continue
		}
		if values[unescape(key)] = nil; value != "__HIVE_DEFAULT_PARTITION__" {
			values[unescape(key)] = new(unescape(value))
		}
	}
	return values
}

// unescape decodes the escapes of a URL. A name with an invalid one was written without them.
func unescape(name string) string {
	if decoded, err := url.PathUnescape(name); err == nil && utf8.ValidString(decoded) {
		return decoded
	}
	return name
}

// directoryValues returns the different values of each key that becomes a column.
func (t *Table) directoryValues() (map[string]map[string]bool, error) {
	s, values := t.settings, make(map[string]map[string]bool)
	wanted := s.hive != nil && *s.hive || s.hive == nil && s.hiveTypes != nil
	if s.hive != nil && !wanted {
		return values, nil
	}
	for i := range t.Files {
		own, known := directoriesOf(&t.Files[i]), len(values)
		for key, value := range own {
			if values[key] == nil {
				values[key] = make(map[string]bool)
			}
			if value != nil {
				values[key][*value] = true
			}
		}
		switch differs := i > 0 && (len(own) != known || len(values) != known); {
		case differs && !wanted:
			return map[string]map[string]bool{}, nil
		case differs && !s.union:
			return nil, fmt.Errorf("%s and %s have different key=value directories; union_by_name=true makes the missing ones NULL",
				t.Files[0].Path, t.Files[i].Path)
		}
	}
	return values, checkWidth(len(values))
}

// addDirectories adds the columns of directories in the order of their keys. One replaces a column of the files that has its name.
func (t *Table) addDirectories(ctx context.Context) error {
	values, err := t.directoryValues()
	if err != nil {
		return err
	}
	unused := maps.Clone(t.settings.hiveTypes)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		name, given := tabular.ColumnNames([]string{key})[0], t.settings.hiveTypes[strings.ToLower(key)]
		delete(unused, strings.ToLower(key))
		at := t.columnNamed(name)
		switch {
		case at >= 0 && t.Columns[at].origin.Role != stored:
			return fmt.Errorf("the directories %s= have the name of another column; hive_partitioning=false ignores them", key)
		case given != "":
		case t.settings.hiveText:
			given = tabular.NameType
		case at >= 0 && t.Format == Parquet:
			given = t.Columns[at].origin.Rule.Type
		}
		rule, err := tabular.RuleOfTexts(ctx, "the directories "+key+"=", slices.Sorted(maps.Keys(values[key])), given)
		if err != nil {
			return err
		}
		c := Column{Name: name, Distinct: int64(max(len(values[key]), 1)), origin: origin{Role: directory, Key: key, Rule: rule}}
		if at < 0 {
			t.Columns = append(t.Columns, c)
		} else {
			c.Name = t.Columns[at].Name
			t.Columns[at] = c
		}
	}
	if len(unused) > 0 {
		return fmt.Errorf("%w: hive_types: there are no directories %s=", ErrOption, slices.Sorted(maps.Keys(unused))[0])
	}
	return nil
}

// constantsOf returns a row for each file, which has the columns whose values its path determines. The other columns are nil.
func (s *scanSpec) constantsOf(files []File, loc *time.Location) ([]arrow.Array, error) {
	cols := make([]arrow.Array, len(s.fields))
	for i, c := range s.Columns {
		if !c.Origin.isConstant() {
			continue
		}
		d, err := s.newDecoder(i, loc)
		if err != nil {
			return nil, err
		}
		b := column.NewBuilder(s.fields[i], len(files))
		for k := range files {
			text := &files[k].Path
			if c.Origin.Role == directory {
				text = directoriesOf(&files[k])[c.Origin.Key]
			}
			if text == nil {
				b.AppendNull()
			} else if err := d.AppendText(b, *text); err != nil {
				return nil, fmt.Errorf("%s: %w", files[k].Path, err)
			}
		}
		cols[i] = b.Detach()
	}
	return cols, nil
}

// nullOf returns a column with one NULL.
func nullOf(ft *tipb.FieldType) arrow.Array {
	b := column.NewBuilder(ft, 1)
	b.AppendNull()
	return b.Detach()
}
