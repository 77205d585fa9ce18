package tabular

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/codec/value"
)

// The rows of a GeoJSON file are its features, and the columns are their id, properties and geometry. That applies to a
// FeatureCollection. It applies to other JSON rows that are features if they fill a geometry column, and none is named properties.

const (
	geometryMember   = "geometry"
	propertiesMember = "properties"
)

// featureCollection has those members of a file's object that make it a FeatureCollection.
type featureCollection struct {
	kind        string
	crs         []byte
	hasFeatures bool
	others      []string
}

// note looks at the member at which a reader has stopped. It does not consume it.
func (f *featureCollection) note(name string, in *jsonReader) {
	const longest, listed = 4096, 20
	switch first := in.peek(); {
	case name == "features":
		f.hasFeatures = first == '['
	case name == "type" || name == "crs":
		var member json.RawMessage
		if json.NewDecoder(bytes.NewReader(in.ahead(longest))).Decode(&member) != nil {
			member = json.RawMessage("{}") // too long for a name
		}
		if name == "crs" {
			f.crs = member
		} else {
			f.kind = string(member)
		}
	case len(f.others) < listed:
		f.others = append(f.others, name)
	}
}

func (f *featureCollection) isOne() bool { return f.hasFeatures && f.kind == `"FeatureCollection"` }

// readFeatures makes the rows features, in the reference system of their collection.
func (j *jsonFile) readFeatures() error {
	srid, crs := uint32(spatial.WGS84), j.crs
	if len(crs) > 0 && string(crs) != jsonNull {
		var named struct{ Properties struct{ Name string } }
		err := json.Unmarshal(crs, &named)
		known := false
		if srid, known = spatial.SRIDNamed(named.Properties.Name); err != nil || !known {
			return fmt.Errorf("%s: the crs %s is not supported: want a name such as EPSG:4326", j.file.Name, printable(string(crs), 200))
		}
	}
	j.shapeName = j.declareGeometry(geometryMember, srid)
	return nil
}

// takesAsFeature reports whether the first row of a file is a feature that a geometry column waits for.
func (j *jsonFile) takesAsFeature(row []byte) bool {
	var members struct {
		Type     string
		Geometry json.RawMessage
	}
	return len(j.options.shapeColumns()) > 0 && j.options.existingType(propertiesMember) == "" &&
		json.Unmarshal(withoutNonFinite(row), &members) == nil && members.Type == "Feature" && members.Geometry != nil
}

// hasOnlyOwnID reports whether a feature has an id, and no property of that name.
func hasOnlyOwnID(row []byte) bool {
	var feature struct {
		ID         json.RawMessage
		Properties struct{ ID json.RawMessage }
	}
	return json.Unmarshal(withoutNonFinite(row), &feature) == nil && feature.ID != nil && feature.Properties.ID == nil
}

// flattenFeature returns an object that has the columns of the feature in a valid record.
func (j *jsonFile) flattenFeature(r *record) ([]byte, error) {
	members := make(map[string][]byte)
	err := eachMember(r.raw, func(key, member []byte) error {
		if !slices.Contains([]string{"type", "id", geometryMember, propertiesMember}, string(key)) || members[string(key)] != nil {
			r.warnWith("left out members of features other than id, properties and geometry", shorten(string(key)))
		} else {
			members[string(key)] = member
		}
		return nil
	})
	id, properties := members["id"], members[propertiesMember]
	if err != nil {
		return nil, err
	} else if string(properties) == jsonNull || properties == nil {
		properties = []byte("{}")
	}
	if string(members["type"]) != `"Feature"` || properties[0] != '{' || members[geometryMember] == nil {
		return nil, errors.New("the object is not a GeoJSON feature")
	}
	appendMember := func(dst []byte, key string, member []byte) []byte {
		return append(append(append(value.AppendJSONQuoted(dst, []byte(key)), ':'), member...), ',')
	}
	var rest []byte
	idName := "feature_id"
	if j.ownIDs {
		idName = "id"
	}
	err = eachMember(properties, func(key, member []byte) error {
		name, isID := string(key), bytes.EqualFold(key, []byte("id"))
		switch {
		case isID && bytes.Equal(member, id): // one column suffices
			id = nil
		case isID && j.ownIDs, bytes.EqualFold(key, []byte(j.shapeName)):
			name = propertiesMember + "." + name
		}
		rest = appendMember(rest, name, member)
		return nil
	})
	object := []byte{'{'}
	if o := j.options; id != nil && (o.Target != nil || len(o.Existing) > 0) && o.existingType(idName) == "" {
		r.warn("left out the id of features, for which the table has no column " + idName)
	} else if id != nil {
		object = appendMember(object, idName, id)
	}
	object = appendMember(append(object, rest...), j.shapeName, members[geometryMember])
	return append(object[:len(object)-1], '}'), err
}

// cellOf is jsonCell for a member of a row. Coordinates are doubles, so a geometry loses nothing by further digits.
func (j *jsonFile) cellOf(r *record, key, member []byte) (cell, error) {
	if j.shapeName != "" && string(key) == j.shapeName && member[0] == '{' {
		var out bytes.Buffer
		err := json.Compact(&out, member)
		return cell{out.Bytes(), document}, err
	}
	return jsonCell(r, member)
}
