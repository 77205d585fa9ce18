package tabular

import (
	"cmp"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/codec/value"
)

// findRows looks for a table within a file that is a single object: a data frame, GeoJSON features, or an array of objects.
// Without one, the object is a row. So it is if the file is malformed, which the scan reports.
func (j *jsonFile) findRows(text io.Reader) error {
	const listed = 20
	o, in := j.options, j.newJSONReader(text)
	defer in.held.Release()
	var arrays []Reading
	var labels []string // of the last member
	members, values, frame, numbered, stored := 0, 0, true, true, false
	var collection featureCollection
	visit := func(path string) {
		if values++; in.skip() && len(arrays) < listed {
			arrays = append(arrays, Reading{shorten(path), path})
		}
	}
	in.eachKey(func(name string) {
		collection.note(name, in)
		t := parseType(cmp.Or(o.existingType(name), o.Types[strings.ToLower(name)]))
		stored = stored || t.name == "JSON" || t.name != "" && in.peek() == '['
		numbered = numbered && areIntegers([]string{name})
		if members++; in.peek() != '{' {
			frame = false
			visit(name)
			return
		}
		var own []string
		in.eachKey(func(key string) {
			if frame = frame && in.offset < frameMax; frame {
				own, in.kept = append(own, key), max(in.kept, 2*(len(own)+len(labels))*(jsonItemBytes+len(key)))
			}
			in.eachPath("."+name+"."+key, visit)
		})
		frame, labels = frame && len(own) > 0 && (members == 1 || slices.Equal(own, labels)), own
	})
	whole := o.spell("json-path", jsonRoot) + " reads the object as one row"
	switch j.crs = collection.crs; {
	case in.peek() != jsonEnd || in.err != nil || members == 0 || j.path != "":
	case collection.isOne() && o.existingType("features") == "" && o.Types["features"] == "":
		if j.path = "features"; len(collection.others) > 0 {
			j.report("left out these members of the FeatureCollection: %s", printable(strings.Join(collection.others, ", "), 200))
		}
		return j.readFeatures()
	case stored:
	case frame && (areIntegers(labels) || members > 1 && numbered):
		j.frame = true
		j.report("the JSON object is read as a data frame; %s", whole)
	case len(arrays) == 1 && values == 1:
		j.path = arrays[0].Value
		j.report("the rows are in the array %s; %s", arrays[0].Meaning, whole)
	case len(arrays) > 0:
		return o.ambiguous(j.file.Name+": the JSON object can be one row or hold the rows", "Which array has the rows?", "json-path",
			append(arrays, Reading{"none: the object is one row", jsonRoot})...)
	}
	return nil
}

// frameMax bounds the text of a data frame, which is transposed in memory.
const frameMax = recordMax

func areIntegers(keys []string) bool {
	return !slices.ContainsFunc(keys, func(key string) bool { return strings.Trim(key, "-0123456789") != "" })
}

// eachFrameRow calls fn with an object for each row of a data frame as pandas writes it: {"name": {"label": value}}, or the other
// way round if only the outer keys are integers. The labels become the column "index", unless they count the rows from 0.
func eachFrameRow(in *jsonReader, fn func(object []byte)) {
	var names, labels []string
	var values []byte
	ends := []int{0}
	in.eachKey(func(name string) {
		names = append(names, name)
		in.eachKey(func(label string) {
			if len(names) == 1 {
				labels = append(labels, label)
			}
			values = append(values, in.value(false)...)
			ends = append(ends, len(values))
			in.kept = 2*len(values) + 16*len(ends) + (len(names)+len(labels))*(jsonItemBytes+len(label))
		})
	})
	if in.err != nil || len(ends)-1 != len(names)*len(labels) {
		in.fail(errChanged)
		return
	}
	rowStep, columnStep := 1, len(labels)
	if areIntegers(names) && !areIntegers(labels) {
		names, labels, rowStep, columnStep = labels, names, columnStep, rowStep
	}
	counting := true
	for i, label := range labels {
		counting = counting && label == strconv.Itoa(i)
	}
	var object []byte
	for row, label := range labels {
		if object = append(object[:0], '{'); !counting {
			object = append(value.AppendJSONQuoted(append(object, `"index":`...), []byte(label)), ',')
		}
		for column, name := range names {
			at := row*rowStep + column*columnStep
			object = append(value.AppendJSONQuoted(object, []byte(name)), ':')
			object = append(append(object, values[ends[at]:ends[at+1]]...), ',')
		}
		fn(append(object[:len(object)-1], '}'))
	}
}
