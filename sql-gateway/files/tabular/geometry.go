package tabular

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/internal/sqlclient"
)

// A column has geometries if its type is given so, or if its files declare them. Each cell may have its own notation. The survey
// sorts the cells into classes, which decide whether and how a type takes them.

// AxisOrder is the order of the coordinates in WKT and WKB for a column with SRID 4326.
type AxisOrder string

// The orders of the axes, named as in the options of ST_GeomFromText.
const (
	LongitudeFirst AxisOrder = "long-lat"
	LatitudeFirst  AxisOrder = "lat-long"
)

// shapeType describes a geometry type.
type shapeType struct {
	kind    spatial.Kind
	srid    uint32
	hasSRID bool
}

// parseShapeType returns the geometry type that has the given upper-case words, or nil.
func parseShapeType(words []string) *shapeType {
	kind, ok := spatial.KindNamed(strings.ToLower(words[0]))
	if !ok {
		return nil
	}
	t := &shapeType{kind: kind}
	if at := slices.Index(words, "SRID"); at >= 0 {
		_, err := fmt.Sscan(entry(words, at+1), &t.srid)
		t.hasSRID = err == nil // otherwise the server rejects the type
	}
	return t
}

// IsGeometry reports whether the column has a geometry type.
func (out *Column) IsGeometry() bool { return parseType(out.Type).shape != nil }

// sridSource says where the reference system of a cell comes from.
type sridSource uint8

const (
	fromColumn  sridSource = iota // the cell has none, and no order of the axes
	fromFormat                    // GeoJSON or GeoParquet; a column with SRID 0 takes its coordinates anyway
	fromCell                      // EWKT or EWKB
	fromStorage                   // MySQL's form, which is stored as it is
)

var sridSources = [...]sridSource{
	spatial.WellKnown: fromColumn, spatial.GeoJSON: fromFormat, spatial.Extended: fromCell, spatial.Stored: fromStorage,
}

// shapeClass has the properties of a geometry that a type depends on.
type shapeClass struct {
	kind   spatial.Kind
	source sridSource
	srid   uint32
	// longLat and latLong are true if the coordinates are degrees in that order.
	longLat, latLong bool
}

// sridIn returns the SRID that the class has in a column.
func (s shapeClass) sridIn(t *shapeType) uint32 {
	if s.source == fromColumn || s.source == fromFormat && t.hasSRID && t.srid == spatial.Plane {
		return t.srid
	}
	return s.srid
}

// needsOrder reports whether the meaning of the class in a column depends on the order of the axes.
func (s shapeClass) needsOrder(t *shapeType) bool {
	return s.source == fromColumn && t.srid == spatial.WGS84
}

// check says why a column cannot hold the class. If order is empty, either may apply.
func (s shapeClass) check(t *shapeType, order AxisOrder) error {
	switch srid := s.sridIn(t); {
	case !t.kind.Includes(s.kind):
		return fmt.Errorf("is a %s, but the column is %s", s.kind.Upper(), t.kind.Upper())
	case t.hasSRID && srid != t.srid:
		return fmt.Errorf("has SRID %d, but the column has SRID %d", srid, t.srid)
	case srid != spatial.WGS84 || s.source == fromStorage:
	case !s.needsOrder(t) || order == LongitudeFirst:
		if !s.longLat {
			return errors.New("is out of the range of SRID 4326, read as longitude and latitude")
		}
	case !s.latLong && (order == LatitudeFirst || !s.longLat):
		return errors.New("is out of the range of SRID 4326, read as latitude and longitude")
	}
	return nil
}

// lacksShape reports whether a cell is NULL in a geometry column.
func (c cell) lacksShape() bool {
	return c.form == absent || len(c.text) == 0 || c.form != octets && (len(trim(c.text)) == 0 || isMissing(trim(c.text)))
}

// readShape reads cell i of a record.
func (l *layout) readShape(i int, c cell) (spatial.Value, shapeClass, error) {
	v, notation, err := spatial.Recognize(c.text)
	if err != nil {
		return v, shapeClass{}, fmt.Errorf("is not a geometry: %w", err)
	}
	s := shapeClass{kind: v.Kind(), source: sridSources[notation], srid: v.SRID()}
	s.longLat, s.latLong = v.InDegrees()
	srid, declared := l.geometries[entry(l.names, i)]
	if declared && (s.source == fromColumn || s.source == fromFormat && s.srid == spatial.WGS84) {
		s.source, s.srid = fromFormat, srid
	}
	return v, s, nil
}

// checkShape returns an error if cell i of a record does not fit its given geometry type.
func (l *layout) checkShape(i int, c cell) error {
	t := l.givenType(i).shape
	if t == nil || c.lacksShape() {
		return nil
	}
	_, class, err := l.readShape(i, c)
	if err == nil {
		err = class.check(t, l.options.AxisOrder)
	}
	if err != nil {
		return fmt.Errorf("cell %d %w", i+1, err)
	}
	return nil
}

// shapeProfile summarizes the cells of a column as geometries, up to the first that is none.
type shapeProfile struct {
	classes []shapeClass // in the order of their first cells
	cells   map[shapeClass]*tally
	unread  tally
	fault   error // of the unread cell
}

func (p *shapeProfile) add(f *columnFile, c cell, at *position) {
	if p.fault != nil || c.lacksShape() {
		return
	}
	_, class, err := f.readShape(f.index, c)
	if p.fault = err; err != nil {
		p.unread.add(nil, at)
		return
	}
	if p.cells == nil {
		p.cells = make(map[shapeClass]*tally)
	}
	if p.cells[class] == nil {
		p.classes, p.cells[class] = append(p.classes, class), new(tally)
	}
	p.cells[class].add(nil, at)
}

// check returns the first cell that a column cannot hold, and says why.
func (p *shapeProfile) check(t *shapeType, order AxisOrder) (tally, error) {
	for _, class := range p.classes {
		if err := class.check(t, order); err != nil {
			return *p.cells[class], err
		}
	}
	return p.unread, p.fault
}

// first returns the cells of the first class that has a property.
func (p *shapeProfile) first(has func(shapeClass) bool) tally {
	if at := slices.IndexFunc(p.classes, has); at >= 0 {
		return *p.cells[p.classes[at]]
	}
	return tally{}
}

// declaredShapeType returns the type of a column whose files all declare geometries. It returns "" for other columns, and for
// those with a cell that no geometry column holds.
func (t *Table) declaredShapeType(out *Column) string {
	c := out.values
	var srids []uint32
	for _, f := range c.files {
		srid, ok := f.geometries[f.spelling]
		if !ok {
			return ""
		}
		srids = append(srids, srid)
	}
	if bad, err := c.shapes.check(new(shapeType), ""); err != nil {
		t.report("column %s is not GEOMETRY, because the value in %s of %s %v", out.Name, bad.at, bad.at.file, err)
		return ""
	}
	for _, class := range c.shapes.classes {
		srids = append(srids, class.srid)
	}
	if slices.Min(srids) != slices.Max(srids) {
		return "GEOMETRY"
	}
	return fmt.Sprintf("GEOMETRY SRID %d", srids[0])
}

// assignShapes is assign for a geometry type.
func (t *Table) assignShapes(out *Column) error {
	c, o, to := out.values, t.options, out.sql.shape
	p, unordered := &c.shapes, c.shapes.first(func(s shapeClass) bool { return s.needsOrder(to) })
	if out.Key, out.axisOrder = false, o.AxisOrder; o.AxisOrder == "" && unordered.n > 0 {
		if p.first(func(s shapeClass) bool { return s.needsOrder(to) && !s.latLong }).n > 0 {
			out.axisOrder = LongitudeFirst
		} else if p.first(func(s shapeClass) bool { return s.needsOrder(to) && !s.longLat }).n > 0 {
			out.axisOrder = LatitudeFirst
		}
	}
	if bad, err := p.check(to, out.axisOrder); err != nil {
		return c.errorAt(bad, "the value in %s %w", bad.at, err)
	}
	if out.axisOrder == "" && unordered.n > 0 {
		return o.ambiguous(
			fmt.Sprintf("%s: %s: column %s has SRID 4326, and its values can begin with the longitude or the latitude",
				unordered.at.file, unordered.at, out.Name),
			fmt.Sprintf("Which coordinate is the first in column %s?", out.Name), "axis-order",
			Reading{"the longitude, as GIS programs write it", string(LongitudeFirst)},
			Reading{"the latitude, as ST_AsText writes it", string(LatitudeFirst)})
	}
	t.reportLosses(out, "")
	return nil
}

func (out *Column) shapeLosses() []loss {
	p, to := &out.values.shapes, out.sql.shape
	return append(out.valueLosses(),
		loss{out.options.AxisOrder == "", p.first(func(s shapeClass) bool { return s.needsOrder(to) }),
			": the axes are read in the order " + string(out.axisOrder) + ", the only one in which all latitudes are valid"},
		loss{true, p.first(func(s shapeClass) bool { return s.source == fromFormat && s.sridIn(to) != s.srid }),
			": the coordinates are stored with SRID 0, without the reference system of the file"})
}

// appendShape is appendValue for cell i of a record in a geometry column.
func (c *conversion) appendShape(dst []byte, l *layout, i int, v cell) (_ []byte, ok bool) {
	if v.lacksShape() {
		return append(dst, null...), true
	}
	to := c.sql.shape
	shape, class, err := l.readShape(i, v)
	if err != nil || class.check(to, c.axisOrder) != nil {
		return dst, false
	}
	data, err := shape.Placed(class.sridIn(to), class.needsOrder(to) && c.axisOrder == LatitudeFirst)
	return sqlclient.AppendField(dst, data), err == nil
}

// shapeColumns returns the names of the geometry columns that the options have.
func (o *Options) shapeColumns() (names []string) {
	add := func(name, sqlType string) {
		if parseType(sqlType).shape != nil && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if o.Target != nil {
		for _, c := range slices.Concat(o.Target.Columns, o.Target.Others) {
			add(c.Name, c.Type)
		}
	}
	for name, sqlType := range o.Existing {
		add(name, sqlType)
	}
	for name, sqlType := range o.Types {
		add(name, cmp.Or(o.existingType(name), sqlType))
	}
	return names
}

// declareGeometry records that the main geometries of a file are in a reference system, and returns the name of their column. That
// is the only geometry column of the options, if these have none with the name in the file.
func (l *layout) declareGeometry(name string, srid uint32) string {
	o := l.options
	if given := o.shapeColumns(); len(given) == 1 && o.existingType(name) == "" && o.Types[strings.ToLower(name)] == "" &&
		!slices.ContainsFunc(l.names, func(other string) bool { return strings.EqualFold(other, given[0]) }) {
		l.report("the geometries go to column %s", given[0])
		name = given[0]
	}
	l.geometries[name] = srid
	return name
}
