package expr

import (
	"cmp"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/codec/xpath"
)

// xmlRow stores the result of a function of a document and an XPath. It is NULL if ok is false, and with a warning for invalid XML.
func xmlRow(f *frame, i int, result func(*xpath.Document, *xpath.Path) (text string, ok bool)) (err error) {
	meter := &workMeter{ctx: f.ctx}
	defer func() { err = cmp.Or(meter.finish(), err) }()
	if !meter.reserve(xpath.MemoryFor(f.a[0].str(i), f.a[1].str(i))) {
		return nil
	}
	path, err := xpath.Compile(string(f.a[1].str(i)))
	if err != nil {
		return value.Errorf(1105, "%s", err)
	}
	doc, err := xpath.Parse(string(f.a[0].str(i)))
	if err != nil {
		f.ctx.Warnings.Add(value.Errorf(1525, "Incorrect XML value: '%s'", err))
		return f.setNull(i)
	}
	doc.Continue = meter.spend
	text, ok := result(doc, path)
	if !ok {
		return f.setNull(i)
	}
	return f.put(i, []byte(text))
}

func extractValueRow(f *frame, i int) error {
	return xmlRow(f, i, func(doc *xpath.Document, path *xpath.Path) (string, bool) { return path.Extract(doc), true })
}

func updateXMLRow(f *frame, i int) error {
	return xmlRow(f, i, func(doc *xpath.Document, path *xpath.Path) (string, bool) {
		return path.Replace(doc, string(f.a[2].str(i)))
	})
}
