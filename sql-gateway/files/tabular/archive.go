package tabular

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
)

// zipMagic begins a zip archive, and therefore a workbook.
const zipMagic = "PK"

// openZip opens an archive. The caller closes the file.
func (f File) openZip(ctx context.Context, read func(n int)) (*zip.Reader, *randomAccess, error) {
	file, err := f.openRandom(ctx, read, "a workbook or zip archive", zipMagic)
	if err != nil {
		return nil, nil, err
	}
	directory := &directoryMeter{randomAccess: file}
	archive, err := zip.NewReader(directory, file.size)
	if directory.read = -1; err != nil {
		return nil, nil, errors.Join(f.wrap(err), file.Close())
	}
	return archive, file, nil
}

// detectZip returns the layout of a workbook, or those of the members that the options select.
func (l *layout) detectZip(ctx context.Context) ([]*layout, error) {
	archive, file, err := l.file.openZip(ctx, nil)
	if err != nil {
		return nil, err
	}
	if err := file.Close(); err != nil {
		return nil, err
	}
	var names, others []string
	var choices []Reading
	var selected []int
	for i, member := range archive.File {
		name := member.Name
		if strings.HasSuffix(name, "/") || strings.HasPrefix(name, "__MACOSX/") || path.Base(name) == ".DS_Store" {
			continue
		}
		names, choices = append(names, printable(name, 200)), append(choices, Reading{printable(name, 200), name})
		if matchesMember(l.options.Member, name) {
			selected = append(selected, i)
		} else {
			others = append(others, name)
		}
	}
	switch name := l.file.Name; {
	case slices.Contains(names, "[Content_Types].xml") && slices.Contains(names, "xl/workbook.xml"):
		return []*layout{l}, l.detectWorkbook(ctx)
	case slices.Contains(names, "xl/workbook.bin"), slices.Contains(names, "mimetype") && slices.Contains(names, "content.xml"):
		return nil, fmt.Errorf("%s: xlsb and OpenDocument files are not supported: save it as xlsx or CSV", name)
	case len(names) == 0:
		return nil, fmt.Errorf("%s: the zip archive is empty", name)
	case l.options.Member == "":
		return nil, l.options.ambiguous(fmt.Sprintf("%s is a zip archive with %s, and none was chosen", name, count(len(names), "file")),
			"Which file of the zip archive should be imported?", "member", choices...)
	case len(selected) == 0:
		return nil, fmt.Errorf("%s: the zip archive has no file %s, but %s",
			name, l.options.Member, printable(strings.Join(names, ", "), 400))
	}
	var layouts []*layout
	for _, i := range selected {
		more, err := detectLayouts(ctx, l.file.member(ctx, i, archive.File[i].Name), l.options)
		if err != nil {
			return nil, err
		}
		layouts = append(layouts, more...)
	}
	if len(others) > 0 {
		l.report("left out %s of the archive: %s", count(len(others), "other file"), printable(strings.Join(others, ", "), 400))
	}
	layouts[0].findings = append(l.findings, layouts[0].findings...)
	return layouts, nil
}

func matchesMember(pattern, name string) bool {
	whole, _ := path.Match(pattern, name) // a malformed pattern can still be a name
	base, _ := path.Match(pattern, path.Base(name))
	return pattern == name || whole || base && strings.ContainsAny(pattern, "*?")
}

// member returns the archive's file with the given index. It is decompressed as it is read.
func (f File) member(ctx context.Context, index int, name string) File {
	name = f.Name + "/" + printable(name, 200)
	return File{Name: name, Memory: f.Memory, Open: func() (io.ReadCloser, error) {
		archive, file, err := f.openZip(context.WithoutCancel(ctx), nil) // the member's reader has its own context
		if err != nil {
			return nil, err
		}
		const encrypted = 1
		var r io.Reader
		switch {
		case index >= len(archive.File):
			err = errChanged
		case archive.File[index].Flags&encrypted != 0:
			err = errors.New("encrypted zip archives are not supported")
		default:
			r, err = archive.File[index].Open()
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("%s: %w", name, err), file.Close())
		}
		return struct {
			io.Reader
			io.Closer
		}{truncationReader{r}, file}, nil
	}}
}
