package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// frame is a call in a stack. Inlined calls have frames of their own.
type frame struct {
	function, file string
	line, start    int // of the call, and of the function
}

// sample is a stack with its weight: nanoseconds in a CPU profile, goroutines in a goroutine profile.
type sample struct {
	stack []frame // outermost call first
	value int64
	loop  string // the label by which the server distinguishes goroutines that run the same function, or ""
}

// The numbers of the fields in pprof's profile.proto.
const (
	profileSample, profileLocation, profileFunction, profileString = 2, 4, 5, 6
	sampleLocation, sampleValue, sampleLabel                       = 1, 2, 3
	labelKey, labelText                                            = 1, 2
	locationID, locationLine                                       = 1, 4
	lineFunction, lineNumber                                       = 1, 2
	functionID, functionName, functionFile, functionStart          = 1, 2, 4, 5
)

// message has the fields of a protobuf message by their numbers.
type message struct {
	varints map[protowire.Number][]uint64
	bytes   map[protowire.Number][][]byte
}

// last returns the value of an integer field, which is 0 if the field is absent.
func (m message) last(field protowire.Number) uint64 {
	if values := m.varints[field]; len(values) > 0 {
		return values[len(values)-1]
	}
	return 0
}

// decoder decodes messages. After an error, its results are incomplete and err is set.
type decoder struct {
	strings [][]byte
	err     error
}

func (d *decoder) message(data []byte) message {
	m := message{map[protowire.Number][]uint64{}, map[protowire.Number][][]byte{}}
	for len(data) > 0 {
		field, kind, size := protowire.ConsumeField(data)
		if size < 0 {
			d.err = protowire.ParseError(size)
			break
		}
		_, _, tagSize := protowire.ConsumeTag(data)
		if kind == protowire.VarintType {
			value, _ := protowire.ConsumeVarint(data[tagSize:])
			m.varints[field] = append(m.varints[field], value)
		} else if kind == protowire.BytesType {
			value, _ := protowire.ConsumeBytes(data[tagSize:])
			m.bytes[field] = append(m.bytes[field], value)
		}
		data = data[size:]
	}
	return m
}

// unpack returns the values of a repeated integer field, which may be packed or not.
func (d *decoder) unpack(m message, field protowire.Number) []uint64 {
	values := m.varints[field]
	for _, packed := range m.bytes[field] {
		for len(packed) > 0 {
			value, size := protowire.ConsumeVarint(packed)
			if size < 0 {
				d.err = protowire.ParseError(size)
				break
			}
			values, packed = append(values, value), packed[size:]
		}
	}
	return values
}

func (d *decoder) text(m message, field protowire.Number) string {
	index := m.last(field)
	if index >= uint64(len(d.strings)) {
		d.err = fmt.Errorf("string %d is missing", index)
		return ""
	}
	return string(d.strings[index])
}

// parseProfile decodes a profile of runtime/pprof. The weight of a sample is its last value.
func parseProfile(compressed []byte) ([]sample, error) {
	r, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil, fmt.Errorf("not a profile: %w", err)
	}
	data, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("not a profile: %w", err)
	}
	var d decoder
	profile := d.message(data)
	d.strings = profile.bytes[profileString]
	locations := d.locations(profile)
	var samples []sample
	for _, data := range profile.bytes[profileSample] {
		samples = append(samples, d.sample(d.message(data), locations))
	}
	if d.err != nil {
		return nil, fmt.Errorf("malformed profile: %w", d.err)
	}
	return samples, nil
}

// locations returns the frames of each location by its ID, innermost call first.
func (d *decoder) locations(profile message) map[uint64][]frame {
	functions := map[uint64]frame{}
	for _, data := range profile.bytes[profileFunction] {
		f := d.message(data)
		functions[f.last(functionID)] = frame{
			function: d.text(f, functionName), file: d.text(f, functionFile), start: int(f.last(functionStart)),
		}
	}
	locations := map[uint64][]frame{}
	for _, data := range profile.bytes[profileLocation] {
		location := d.message(data)
		id := location.last(locationID)
		for _, data := range location.bytes[locationLine] {
			line := d.message(data)
			f := functions[line.last(lineFunction)]
			f.line = int(line.last(lineNumber))
			locations[id] = append(locations[id], f)
		}
	}
	return locations
}

func (d *decoder) sample(m message, locations map[uint64][]frame) (s sample) {
	values := d.unpack(m, sampleValue)
	if len(values) == 0 {
		d.err = errors.New("a sample has no value")
		return s
	}
	s.value = int64(values[len(values)-1])
	for _, id := range d.unpack(m, sampleLocation) {
		s.stack = append(s.stack, locations[id]...)
	}
	slices.Reverse(s.stack)
	for _, data := range m.bytes[sampleLabel] {
		if label := d.message(data); d.text(label, labelKey) == "loop" {
			s.loop = d.text(label, labelText)
		}
	}
	return s
}
