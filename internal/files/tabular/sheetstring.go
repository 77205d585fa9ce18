package tabular

import (
	"bufio"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
)

// The library drops escaped surrogates, leaves the escapes of formula results undecoded, and ignores errors in a large string
// table. Strings with escapes, superscripts or subscripts are therefore decoded here.

// richText is a shared or inline string.
type richText struct {
	textRun
	Runs []textRun `xml:"r"`
	// Phonetic consumes the phonetic guides, which are not part of the value.
	Phonetic []struct{} `xml:"rPh"`
}

// textRun is a part of a string with one font.
type textRun struct {
	Text  []xmlText `xml:"t"`
	Align struct {
		Value string `xml:"val,attr"`
	} `xml:"rPr>vertAlign"`
	Stray  string    `xml:",chardata"`
	Others []xmlText `xml:",any"`
}

// sheetString is a decoded string, with the warnings for the rows that have it.
type sheetString struct {
	text     string
	warnings []warning
}

// decode returns the raw text of all runs, and the decoded string unless it needs neither decoding nor a warning.
func (t *richText) decode() (raw string, s *sheetString, err error) {
	var text []byte
	shifted := false
	for _, run := range append([]textRun{t.textRun}, t.Runs...) {
		if len(run.Text) > 1 {
			return "", nil, errors.New("more than one text in a run of a string")
		}
		if (xmlText{run.Stray, run.Others}).hasText() || slices.ContainsFunc(run.Text, xmlText.hasNestedText) {
			return "", nil, errStrayText
		}
		for _, part := range run.Text {
			text = append(text, part.Text...)
		}
		shifted = shifted || run.Align.Value == "superscript" || run.Align.Value == "subscript"
	}
	if raw = string(text); !shifted && !strings.Contains(raw, "_x") {
		return raw, nil, nil
	}
	s = decodeSheetString(raw)
	if shifted {
		s.warnings = append(s.warnings, warning{"superscripts and subscripts became ordinary characters", shorten(s.text)})
	}
	return raw, s, nil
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
			var s *sheetString
			if err = d.DecodeElement(&item, &e); err == nil {
				_, s, err = item.decode()
			}
			if s != nil {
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
