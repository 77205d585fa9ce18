package filescan

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

const (
	// sampledFilesMax is the number of texts that share the rows of a sample, of which each has at least leastSampleRows.
	sampledFilesMax = 10
	leastSampleRows = 2048
	// compressionRatio is assumed for estimates.
	compressionRatio = 4
)

// textLayout has what all texts of a table must share with its sample. Each is detected alone, and a wrong guess would lose its
// first row or misread its numbers without an error.
type textLayout struct {
	Separators []string
	HasHeader  bool
	// Names has those of the first file, if all files must have them.
	Names []string
}

func (l *textLayout) check(f *File, text *tabular.Text) error {
	switch {
	case !slices.Contains(l.Separators, text.Separator()):
		return fmt.Errorf("%s has the separator %q, which the sample lacks; union_by_name=true samples all files",
			f.Path, text.Separator())
	case text.HasHeader() != l.HasHeader:
		return fmt.Errorf("only one of %s and the first file seems to have a header; header=true or header=false decides", f.Path)
	}
	found, directories := tabular.MatchColumns(l.Names, text.Names()), directoriesOf(f)
	for i, name := range l.Names {
		if _, replaced := directories[name]; found[i] >= 0 || replaced {
			continue
		} else if slices.Max(found) < 0 {
			return fmt.Errorf("%w, and header=false reads the first lines as rows", missingColumn(f, name))
		}
		return missingColumn(f, name)
	}
	return nil
}

// describeText infers the columns from a sample, which has all rows if whole is true or if fewer are ambiguous. In any case it
// has all rows of the files whose paths are in scanned.
func (t *Table) describeText(ctx context.Context, whole bool, scanned map[string]bool) error {
	s, files := t.settings, len(t.Files)
	sample, rows := tabular.NewSample(&s.text), s.text.SampleLines
	if whole {
		rows = 0
	}
	if rows > 0 && !s.union && files > sampledFilesMax {
		files = sampledFilesMax
	}
	var sampled []*File
	for i := range t.Files {
		if f := &t.Files[i]; i < files || scanned[f.Path] {
			sampled = append(sampled, f)
		}
	}
	sample.Partial, sample.Corrects = len(sampled) < len(t.Files), len(scanned) > 0 && s.text.SampleLines > 0
	rows, sample.CheckWidth = max(rows/files, min(rows, leastSampleRows)), checkWidth
	type detected struct {
		file *textFile
		text *tabular.Text
	}
	const width = 4
	err := inOrder(ctx, len(sampled), width, func(_ context.Context, i int) (d detected, err error) {
		d.file = &textFile{ctx: ctx, opener: t.opener, file: sampled[i]}
		d.text, err = d.file.detect(&s.text)
		return d, err
	}, func(i int, d detected) error {
		defer func() { d.file.head = nil }() // the sample keeps the file
		if own := d.text.Separator(); !slices.Contains(t.layout.Separators, own) {
			t.layout.Separators = append(t.layout.Separators, own)
		}
		if i == 0 {
			if t.layout.HasHeader = d.text.HasHeader(); t.layout.HasHeader && !s.union {
				t.layout.Names = slices.DeleteFunc(slices.Clone(d.text.Names()), func(name string) bool { return name == "" })
			}
		} else if err := t.layout.check(sampled[i], d.text); err != nil {
			return err
		}
		if scanned[sampled[i].Path] {
			return sample.Add(ctx, d.text, 0)
		}
		return sample.Add(ctx, d.text, rows)
	})
	if err != nil {
		return err
	}
	columns, findings, err := sample.Columns(ctx)
	if sample.Partial && errors.As(err, new(*tabular.AmbiguousError)) {
		return t.describeText(ctx, true, scanned)
	} else if err != nil {
		return err
	}
	t.Guess = sample.Partial && !s.allColumns
	if t.Rows, t.Warnings = sample.Rows, findings; sample.Partial {
		t.Rows = max(int64(float64(sample.Rows)/float64(sample.Bytes+1)*float64(t.textBytes())), sample.Rows)
	}
	return t.addTextColumns(columns)
}

func (t *Table) addTextColumns(columns []tabular.SampledColumn) error {
	s := t.settings
	for _, c := range columns {
		t.sources = append(t.sources, c.Source)
	}
	var order []int
	for i, c := range columns {
		if c.InFirst || s.union || t.Format == JSON {
			order = append(order, i)
		}
	}
	switch {
	case s.allColumns && t.Format == JSON:
		if order = tabular.MatchColumns(s.text.Names, t.sources); slices.Contains(order, -1) {
			return fmt.Errorf("%w: columns has a name twice", ErrOption)
		}
	case s.allColumns && len(order) != len(s.text.Names):
		return fmt.Errorf("%w: %s has %d columns, but columns names %d", ErrOption, t.Files[0].Path, len(order), len(s.text.Names))
	}
	for _, i := range order {
		c := columns[i]
		t.Columns = append(t.Columns, Column{
			Name: c.Name, Distinct: int64(c.Distinct), Width: c.Width, origin: origin{Source: i, Rule: c.Rule},
		})
	}
	return nil
}

// textBytes estimates the size of the texts after decompression.
func (t *Table) textBytes() (n int64) {
	for i := range t.Files {
		if f := &t.Files[i]; seemsCompressed(f) {
			n += f.Size * compressionRatio
		} else {
			n += f.Size
		}
	}
	return n
}

// seemsCompressed serves only estimates and plans: the content decides.
func seemsCompressed(f *File) bool {
	return slices.Contains([]string{".gz", ".gzip", ".zst", ".zstd", ".bz2", ".xz"}, path.Ext(f.Name))
}
