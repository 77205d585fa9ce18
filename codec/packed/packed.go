// Package packed reads tables that are embedded in the binary. An archive consists of named sections of varints. Each section is
// deflated separately, so only the sections in use are decompressed.
//
// An archive starts with the number of sections. The length-prefixed name and the data length of each section follow, then the data
// of all sections. The table generators use Writer.
package packed

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"fmt"
	"io"
)

// Archive maps section names to their compressed data.
type Archive map[string][]byte

// Open reads the directory of an embedded archive. It does not validate the data: the archive is part of the binary, so corruption
// is a bug.
func Open(data []byte) Archive {
	r := Reader{data}
	type entry struct {
		name string
		size uint64
	}
	entries := make([]entry, r.Uvarint())
	for i := range entries {
		n := r.Uvarint()
		entries[i].name, r.data = string(r.data[:n]), r.data[n:]
		entries[i].size = r.Uvarint()
	}
	a := make(Archive, len(entries))
	for _, e := range entries {
		a[e.name], r.data = r.data[:e.size], r.data[e.size:]
	}
	return a
}

// Section decompresses the named section. It panics if the section is missing or corrupt.
func (a Archive) Section(name string) Reader {
	packed, ok := a[name]
	if !ok {
		panic("packed: no section " + name)
	}
	data, err := io.ReadAll(flate.NewReader(bytes.NewReader(packed)))
	if err != nil {
		panic(fmt.Sprintf("packed: section %s: %v", name, err))
	}
	return Reader{data}
}

// Reader reads the numbers of a section.
type Reader struct{ data []byte }

// More reports whether the section has unread numbers.
func (r *Reader) More() bool { return len(r.data) > 0 }

// Uvarint reads an unsigned varint.
func (r *Reader) Uvarint() uint64 {
	v, n := binary.Uvarint(r.data)
	r.data = r.data[n:]
	return v
}

// Varint reads a signed varint.
func (r *Reader) Varint() int64 {
	v, n := binary.Varint(r.data)
	r.data = r.data[n:]
	return v
}

// Writer builds an archive.
type Writer struct {
	directory, data []byte
	sections        uint64
}

// Add compresses a section and adds it.
func (w *Writer) Add(name string, section []byte) error {
	var packed bytes.Buffer
	z, err := flate.NewWriter(&packed, flate.BestCompression)
	if err != nil {
		return err
	}
	if _, err := z.Write(section); err != nil {
		return err
	}
	if err := z.Close(); err != nil {
		return err
	}
	w.AddPacked(name, packed.Bytes())
	return nil
}

// AddPacked adds an already compressed section, such as one from another archive.
func (w *Writer) AddPacked(name string, packed []byte) {
	w.sections++
	w.directory = binary.AppendUvarint(w.directory, uint64(len(name)))
	w.directory = append(w.directory, name...)
	w.directory = binary.AppendUvarint(w.directory, uint64(len(packed)))
	w.data = append(w.data, packed...)
}

// Bytes returns the encoded archive.
func (w *Writer) Bytes() []byte {
	out := binary.AppendUvarint(nil, w.sections)
	return append(append(out, w.directory...), w.data...)
}
