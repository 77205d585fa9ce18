package tabular

import (
	"bufio"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
)

// The library drops escaped surrogates, leaves the escapes of formula results undecoded, and ignores errors in a large string
// table. Strings with escapes, superscripts or subscripts are therefore decoded here.

// richText is a shared or inline string.
type richText struct {
	Text string `xml:"t"`
	Runs []struct {
		Text  string `xml:"t"`
		Align struct {
			Value string `xml:"val,attr"`
		} `xml:"rPr>vertAlign"`
	} `xml:"r"`
}

// sheetString is a decoded string, with the warnings for the rows that have it.
type sheetString struct {
	text     string
	warnings []warning
}

// decode returns the text of all runs, or nil if it needs neither decoding nor a warning.
func (t *richText) decode() *sheetString {
	text, shifted := []byte(t.Text), false
	for _, run := range t.Runs {
		text = append(text, run.Text...)
		shifted = shifted || run.Align.Value == "superscript" || run.Align.Value == "subscript"
	}
	if !shifted && !strings.Contains(string(text), "_x") {
		return nil
	}
	s := decodeSheetString(string(text))
	if shifted {
		s.warnings = append(s.warnings, warning{"superscripts and subscripts became ordinary characters", shorten(s.text)})
	}
	return s
}

const sheetEscapeLength = len("_x000D_")

// escapedUnit returns the UTF-16 code unit of the escape at the start of text.
func escapedUnit(text string) (unit rune, ok bool) {
	if len(text) < sheetEscapeLength || !strings.HasPrefix(text, "_x") || text[sheetEscapeLength-1] != '_' {
		return 0, false
	}
	n, err := strconv.ParseUint(text[2:sheetEscapeLength-1], 16, 16)
	return rune(n), err == nil
}

// decodeSheetString decodes the escapes of the type ST_Xstring, such as _x000D_.
func decodeSheetString(raw string) *sheetString {
	var out strings.Builder
	var unpaired, needless bool
	for rest := raw; rest != ""; {
		r, ok := escapedUnit(rest)
		size := sheetEscapeLength
		if ok && utf16.IsSurrogate(r) {
			low, _ := escapedUnit(rest[size:])
			r, size = utf16.DecodeRune(r, low), 2*size
			ok = r != unicode.ReplacementChar
			unpaired = unpaired || !ok
		} else if ok && r != '_' && !unicode.IsControl(r) {
			needless = true
		}
		if ok {
			out.WriteRune(r)
			rest = rest[size:]
		} else {
			out.WriteByte(rest[0])
			rest = rest[1:]
		}
	}
	s := &sheetString{text: out.String()}
	if unpaired {
		s.warnings = append(s.warnings, warning{"the escape of an unpaired surrogate was kept as text", shorten(raw)})
	}
	if needless { // some writers do not protect text that looks like an escape
		s.warnings = append(s.warnings,
			warning{"text of the form _xHHHH_ was read as an escaped character", shorten(raw) + " is read as " + shorten(s.text)})
	}
	return s
}

// sharedStrings describes the string table of a workbook.
type sharedStrings struct {
	count int
	// decoded holds, by index, the strings that replace those of the library.
	decoded map[int]*sheetString
}

func (w *workbook) readSharedStrings(ctx context.Context) (_ *sharedStrings, err error) {
	table := &sharedStrings{decoded: make(map[int]*sheetString)}
	part, err := w.openPart("xl/sharedStrings.xml")
	if errors.Is(err, errNoPart) {
		return table, nil
	} else if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, part.Close()) }()
	for d := xml.NewDecoder(bufio.NewReaderSize(&progressReader{ctx: ctx, r: part}, 1<<16)); ; {
		token, err := d.Token()
		if e, ok := token.(xml.StartElement); ok && e.Name.Local == "si" {
			var item richText
			err = d.DecodeElement(&item, &e)
			if s := item.decode(); s != nil {
				table.decoded[table.count] = s
			}
			table.count++
		}
		if errors.Is(err, io.EOF) {
			return table, nil
		} else if err != nil {
			return nil, fmt.Errorf("shared strings: %w", err)
		}
	}
}

// text returns the value of a cell, given the library's, and adds its warnings to r.
func (t *sharedStrings) text(r *record, info *cellInfo, value string) (string, error) {
	s := info.inline
	switch {
	case info.kind == "s" && info.index != "":
		index, err := strconv.Atoi(strings.TrimSpace(info.index))
		if err != nil || index < 0 || index >= t.count {
			return "", fmt.Errorf("invalid shared string index %s", shorten(info.index))
		}
		s = t.decoded[index]
	case s == nil && (info.kind == "str" || info.kind == "inlineStr") && strings.Contains(value, "_x"):
		s = decodeSheetString(value)
	}
	if s == nil {
		return value, nil
	}
	for _, w := range s.warnings {
		r.warnWith(w.message, w.example)
	}
	return s.text, nil
}
