package expr

import (
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/codec/xpath"
)

// readXML parses the document and the XPath of a row. For invalid XML it adds a warning and returns a nil document.
func readXML(f *frame, i int, meter *workMeter) (*xpath.Document, *xpath.Path, error) {
	path, err := xpath.Compile(string(f.a[1].str(i)))
	if err != nil {
		return nil, nil, value.Errorf(1105, "%s", err)
	}
	doc, err := xpath.Parse(string(f.a[0].str(i)))
	if err != nil {
		f.ctx.Warnings.Add(value.Errorf(1525, "Incorrect XML value: '%s'", err))
		return nil, nil, nil
	}
	doc.Continue = meter.spend
	return doc, path, nil
}

func extractValueRow(f *frame, i int) error {
	meter := &workMeter{ctx: f.ctx}
	doc, path, err := readXML(f, i, meter)
	switch {
	case err != nil:
		return err
	case doc == nil:
		return f.setNull(i)
	}
	text := path.Extract(doc)
	if err := meter.takeError(); err != nil {
		return err
	}
	return f.put(i, []byte(text))
}

func updateXMLRow(f *frame, i int) error {
	meter := &workMeter{ctx: f.ctx}
	doc, path, err := readXML(f, i, meter)
	switch {
	case err != nil:
		return err
	case doc == nil:
		return f.setNull(i)
	}
	text, ok := path.Replace(doc, string(f.a[2].str(i)))
	if err := meter.takeError(); err != nil {
		return err
	}
	if !ok {
		return f.setNull(i)
	}
	return f.put(i, []byte(text))
}
