// Package xpath evaluates the XPath subset of MySQL's EXTRACTVALUE and UPDATEXML. Each node records its byte range in the source
// text. Text is returned as written: entities are not resolved.
package xpath

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
)

type kind uint8

const (
	root kind = iota
	element
	attribute
	text
)

// node is a node of a document. Document.nodes holds them in document order.
type node struct {
	kind     kind
	name     string // of elements and attributes
	text     string // of attributes and text
	parent   int    // -1 for the root
	from, to int    // byte range in the source
}

// Document is a parsed XML document.
type Document struct {
	src   string
	nodes []node
	// Continue, unless it is nil, is told how many nodes an evaluation may visit next. Once it returns false, the evaluation
	// ends soon, with a meaningless result.
	Continue func(steps int) bool
}

func (d *Document) continues(steps int) bool { return d.Continue == nil || d.Continue(steps) }

// SyntaxError describes a malformed document.
type SyntaxError struct {
	Line, Column int
	Cause        string
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("parse error at line %d pos %d: %s", e.Line, e.Column, e.Cause)
}

// MemoryFor estimates the bytes that the evaluation of a path in a document needs.
func MemoryFor(document, path []byte) int {
	const tagBytes, attributeBytes, pathBytes = 320, 320, 64 // a tag may follow a text, and each byte of a path may be an operator
	// Without quotes and values, a space begins an attribute.
	attributes, inTag := 0, false
	for _, c := range document {
		if inTag = c == '<' || inTag && c != '>'; c == '=' || inTag && c <= ' ' {
			attributes++
		}
	}
	return bytes.Count(document, []byte("<"))*tagBytes + attributes*attributeBytes + len(path)*pathBytes
}

// Parse parses a document. It may have any number of top-level elements, including none.
func Parse(src string) (*Document, error) {
	d := &Document{src: src, nodes: []node{{kind: root, parent: -1, to: len(src)}}}
	r := xml.NewDecoder(strings.NewReader(src))
	r.Strict = false // unknown entities stay as they are
	r.CharsetReader = func(_ string, in io.Reader) (io.Reader, error) { return in, nil }
	open := 0 // the innermost open element
	for {
		from := int(r.InputOffset())
		t, err := r.RawToken()
		to := int(r.InputOffset())
		if errors.Is(err, io.EOF) {
			if open != 0 {
				return nil, syntaxError(r, "unexpected END-OF-INPUT")
			}
			return d, nil
		}
		if err != nil {
			return nil, syntaxError(r, err.Error())
		}
		switch t := t.(type) {
		case xml.StartElement:
			d.nodes = append(d.nodes, node{kind: element, name: nameOf(t.Name), parent: open, from: from, to: to})
			open = len(d.nodes) - 1
			d.addAttributes(open, t.Attr)
		case xml.EndElement:
			if open == 0 || d.nodes[open].name != nameOf(t.Name) {
				return nil, syntaxError(r, "'</"+nameOf(t.Name)+">' unexpected")
			}
			d.nodes[open].to = to
			open = d.nodes[open].parent
		case xml.CharData:
			raw := strings.TrimSuffix(strings.TrimPrefix(src[from:to], "<![CDATA["), "]]>")
			d.nodes = append(d.nodes, node{kind: text, text: raw, parent: open, from: from, to: to})
		}
	}
}

func syntaxError(r *xml.Decoder, cause string) error {
	line, column := r.InputPos()
	return &SyntaxError{line, column, cause}
}

func nameOf(n xml.Name) string {
	if n.Space == "" {
		return n.Local
	}
	return n.Space + ":" + n.Local
}

// addAttributes appends the attribute nodes of an element, locating each one in the source of the start tag.
func (d *Document) addAttributes(of int, list []xml.Attr) {
	at := d.nodes[of].from + 1 + len(d.nodes[of].name)
	for _, a := range list {
		name := nameOf(a.Name)
		from := at + max(strings.Index(d.src[at:d.nodes[of].to], name), 0)
		value := from + len(name)
		for value < len(d.src) && strings.IndexByte(" \t\r\n=", d.src[value]) >= 0 {
			value++
		}
		if value >= len(d.src) {
			return
		}
		quote, to := d.src[value], value
		if quote == '"' || quote == '\'' {
			value++
			to = value + max(strings.IndexByte(d.src[value:], quote), 0)
			at = to + 1
		} else { // without quotes
			for to < len(d.src) && strings.IndexByte(" \t\r\n/>", d.src[to]) < 0 {
				to++
			}
			at = to
		}
		d.nodes = append(d.nodes, node{kind: attribute, name: name, text: d.src[value:to], parent: of, from: from, to: at})
	}
}

// textOf returns the text directly inside node i, excluding that of nested elements.
func (d *Document) textOf(i int) string {
	if n := d.nodes[i]; n.kind == text || n.kind == attribute {
		d.continues(len(n.text)) // the caller reads the text; its next step gives up
		return n.text
	}
	var out strings.Builder
	for k := i + 1; k < len(d.nodes) && d.nodes[k].from < d.nodes[i].to; k++ {
		if n := d.nodes[k]; !d.continues(1 + len(n.text)) {
			break
		} else if n.parent == i && n.kind == text {
			out.WriteString(n.text)
		}
	}
	return out.String()
}
