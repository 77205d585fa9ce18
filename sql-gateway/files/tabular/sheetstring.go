package tabular

import (
	"bufio"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
)

var errStrayText = errors.New("text outside the elements that hold a value")

// xmlText is an element with its text and the children that no other field takes.
type xmlText struct {
	Text     string `xml:",chardata"`
	Children []struct {
		XMLName xml.Name
		xmlText
	} `xml:",any"`
}

func (x xmlText) hasText() bool {
	for _, child := range x.Children {
		if child.hasText() {
			return true
		}
	}
	return strings.TrimSpace(x.Text) != ""
}

// richText is a shared or inline string.
type richText struct {
	textRun
	Runs []textRun `xml:"r"`
	// Phonetic consumes the phonetic guides, which are not part of the value.
	Phonetic []struct{} `xml:"rPh"`
}

// textRun is a part of a string with one font.
type textRun struct {
	Parts []xmlText `xml:"t"`
	Align struct {
		Value string `xml:"val,attr"`
	} `xml:"rPr>vertAlign"`
	xmlText
}

// join returns the text of all runs, and whether one is a superscript or subscript.
func (t *richText) join() (raw string, raised bool, err error) {
	var text []byte
	for _, run := range append([]textRun{t.textRun}, t.Runs...) {
		switch {
		case len(run.Parts) > 1:
			return "", false, errors.New("more than one text in a run of a string")
		case run.hasText() || len(run.Parts) == 1 && xmlText{Children: run.Parts[0].Children}.hasText():
			return "", false, errStrayText
		case len(run.Parts) == 1:
			text = append(text, run.Parts[0].Text...)
		}
		raised = raised || run.Align.Value == "superscript" || run.Align.Value == "subscript"
	}
	return string(text), raised, nil
}

// sheetEscape matches an escape of the type ST_Xstring, such as _x000D_, or two that are a surrogate pair.
var sheetEscape = regexp.MustCompile(`_x[dD][89abAB][[:xdigit:]]{2}__x[dD][c-fC-F][[:xdigit:]]{2}_|_x[[:xdigit:]]{4}_`)

// decodeSheetString decodes the escapes in a string of r.
func decodeSheetString(r *record, raw string, raised bool) string {
	if raised {
		r.warnWith("superscripts and subscripts became ordinary characters", shorten(raw))
	}
	if !strings.Contains(raw, "_x") {
		return raw
	}
	needless := false
	text := sheetEscape.ReplaceAllStringFunc(raw, func(escape string) string {
		units, err := strconv.ParseUint(strings.ReplaceAll(strings.Trim(escape, "_x"), "__x", ""), 16, 32)
		high, c := rune(units>>16), rune(units&0xffff)
		if high != 0 {
			return string(utf16.DecodeRune(high, c))
		} else if err != nil || utf16.IsSurrogate(c) {
			r.warnWith("the escape of an unpaired surrogate was kept as text", shorten(raw))
			return escape
		}
		needless = needless || c != '_' && !unicode.IsControl(c)
		return string(c)
	})
	if needless { // some writers do not protect text that looks like an escape
		r.warnWith("text of the form _xHHHH_ was read as an escaped character", shorten(raw)+" is read as "+shorten(text))
	}
	return text
}

// sharedStrings is the string table of a workbook.
type sharedStrings struct {
	text    []byte // all strings, back to back
	offsets []uint32
	raised  []bool
}

func (t *sharedStrings) read(part *xmlMeter) error {
	t.offsets = []uint32{0}
	for d := xml.NewDecoder(bufio.NewReaderSize(part, 1<<16)); ; {
		token, err := d.Token()
		if e, ok := token.(xml.StartElement); ok && e.Name.Local == "si" {
			var item richText
			err = d.DecodeElement(&item, &e)
			raw, raised, invalid := item.join()
			t.text, err = append(t.text, raw...), cmp.Or(err, invalid)
			t.offsets, t.raised = append(t.offsets, uint32(len(t.text))), append(t.raised, raised)
		}
		part.keep(cap(t.text) + len(t.text) + 2*5*len(t.offsets)) // while they grow, each is there twice
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("shared strings: %w", err)
		}
	}
}

// get returns the decoded string for a cell of r.
func (t *sharedStrings) get(r *record, index string) (string, error) {
	i, err := strconv.Atoi(strings.TrimSpace(index))
	if err != nil || i < 0 || i >= len(t.raised) {
		return "", fmt.Errorf("invalid shared string index %s", shorten(index))
	}
	return decodeSheetString(r, string(t.text[t.offsets[i]:t.offsets[i+1]]), t.raised[i]), nil
}
