package expr

import (
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/codec/xpath"
)

// readXML parses the document and the XPath of a row. For invalid XML it adds a warning and returns a nil document.
func readXML(f *frame, i int) (*xpath.Document, *xpath.Path, error) {
	path, err := xpath.Compile(string(f.a[1].str(i)))
	if err != nil {
		return nil, nil, value.Errorf(1105, "%s", err)
	}
	doc, err := xpath.Parse(string(f.a[0].str(i)))
	if err != nil {
		f.ctx.Warnings.Add(value.Errorf(1525, "Incorrect XML value: '%s'", err))
		return nil, nil, nil
	}
	return doc, path, nil
}

func extractValueRow(f *frame, i int) error {
	doc, path, err := readXML(f, i)
	switch {
	case err != nil:
		return err
	case doc == nil:
		return f.setNull(i)
	}
	return f.put(i, []byte(path.Extract(doc)))
}

func updateXMLRow(f *frame, i int) error {
	doc, path, err := readXML(f, i)
	if err != nil {
		return err
	}
	if doc != nil {
		if out, ok := path.Replace(doc, string(f.a[2].str(i))); ok {
			return f.put(i, []byte(out))
		}
	}
	return f.setNull(i)
}
