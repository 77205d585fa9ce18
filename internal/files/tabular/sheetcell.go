package tabular

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The library ignores what it does not expect in a cell. The scanner therefore accounts for all text of a cell: it is the value, a
// formula, a phonetic guide or an extension, or else the sheet is refused.

var errStrayText = errors.New("text outside the elements that hold a value")

// xmlText is an element with its text and its descendants.
type xmlText struct {
	Text     string    `xml:",chardata"`
	Children []xmlText `xml:",any"`
}

func (x xmlText) hasText() bool { return strings.TrimSpace(x.Text) != "" || x.hasNestedText() }

func (x xmlText) hasNestedText() bool { return slices.ContainsFunc(x.Children, xmlText.hasText) }

// readCell reads the content of a cell, up to its end tag.
func (s *sheetScanner) readCell(info *cellInfo) error {
	var value, inline string
	var decoded *sheetString
	hasInline := false
	for {
		token, err := s.d.Token()
		if err != nil {
			return err
		}
		switch e := token.(type) {
		case xml.CharData:
			if len(bytes.TrimSpace(e)) > 0 {
				return errStrayText
			}
		case xml.EndElement:
			return info.setValue(value, inline, hasInline, decoded)
		case xml.StartElement:
			switch name := e.Name.Local; {
			case name == "v" && value != "", name == "is" && inline != "":
				return errors.New("more than one value")
			case name == "v":
				info.value = true
				value, err = s.readText()
			case name == "is":
				var text richText
				info.value, hasInline = true, true
				if err = s.d.DecodeElement(&text, &e); err == nil {
					inline, decoded, err = text.decode()
				}
			case name == "f", name == "extLst":
				info.formula = info.formula || name == "f"
				err = s.d.Skip()
			default:
				var other xmlText
				if err = s.d.DecodeElement(&other, &e); err == nil && other.hasText() {
					err = errStrayText
				}
			}
			if err != nil {
				return err
			}
		}
	}
}

// readText reads the rest of an element that must not have children.
func (s *sheetScanner) readText() (string, error) {
	var text []byte
	for {
		token, err := s.d.Token()
		if err != nil {
			return "", err
		}
		switch e := token.(type) {
		case xml.CharData:
			text = append(text, e...)
		case xml.StartElement:
			return "", fmt.Errorf("unexpected element %s in a value", shorten(e.Name.Local))
		case xml.EndElement:
			return string(text), nil
		}
	}
}

// setValue decides between the text of the elements v and is. decoded is the inline string, if it differs from the library's.
func (info *cellInfo) setValue(value, inline string, hasInline bool, decoded *sheetString) error {
	switch {
	case value != "" && inline != "" && (value != inline || info.kind == "s"):
		return fmt.Errorf("both the value %s and the inline string %s", shorten(value), shorten(inline))
	case info.kind == "inlineStr" && hasInline && inline == "":
		info.inline = decodeSheetString(value)
	case info.kind == "inlineStr":
		info.inline = decoded
	case hasInline && value == "":
		if info.kind, info.inline = "inlineStr", decoded; decoded == nil {
			info.inline = &sheetString{text: inline}
		}
	case info.kind == "s":
		info.index = value
	}
	return nil
}
