package expr

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/codec/value"
)

// argument is a column of one row.
type argument struct {
	name     string
	typ      *tipb.FieldType
	column   arrow.Array
	bytes    int
	constant string // the value, for a function that wants it as a constant
}

func (a argument) isText() bool { return a.typ.Tp == column.TypeVarString }

func bytesOf(a arrow.Array) (n int) {
	for _, buffer := range a.Data().Buffers() {
		if buffer != nil {
			n += buffer.Len()
		}
	}
	return n
}

// samples has the arguments of largearguments_test.go, by the letters of function.spec, and g for geometries.
type samples struct {
	t     *testing.T
	large map[byte][]argument
	// external has the large shapes, and a point, as WKT and WKB.
	external []argument
	small    []map[byte]argument // the values of the other arguments
}

func (s *samples) cell(typ, text string) argument {
	a := argument{name: fmt.Sprintf("%s %.24q/%d", typ, text, len(text)), typ: ft(s.t, typ)}
	a.column = buildColumn(s.t, a.typ, []string{text})
	a.bytes = bytesOf(a.column)
	return a
}

func (s *samples) text(text string) argument { return s.cell("varchar", text) }
func (s *samples) json(text string) argument { return s.cell("json", text) }
func (s *samples) integer(n int) argument    { return s.cell("bigint", fmt.Sprint(n)) }

func (s *samples) shapeBytes(wkt string) string {
	data, err := spatial.Function("test").FromWKT([]byte(wkt), spatial.Input{})
	require.NoError(s.t, err)
	return string(data)
}

func (s *samples) shape(wkt string) argument {
	a := s.text(s.shapeBytes(wkt))
	a.name = fmt.Sprintf("%.40s", wkt)
	return a
}

// fill repeats a unit to about size bytes.
func fill(unit string, size int) string { return strings.Repeat(unit, size/len(unit)) }

// list joins n elements with commas. Each # in the format becomes the number of the element.
func list(format string, n int) string {
	elements := make([]string, n)
	for i := range elements {
		elements[i] = strings.ReplaceAll(format, "#", fmt.Sprint(i))
	}
	return strings.Join(elements, ",")
}

// circle returns a closed ring of n points.
func circle(n int, radius float64) string {
	points := make([]string, n)
	for i := range points {
		y, x := math.Sincos(2 * math.Pi * float64(i%(n-1)) / float64(n-1))
		points[i] = fmt.Sprintf("%.9f %.9f", radius*x, radius*y)
	}
	return "(" + strings.Join(points, ",") + ")"
}

func enclosed(before, inner, after string, depth int) string {
	return strings.Repeat(before, depth) + inner + strings.Repeat(after, depth)
}

// newSamples returns large arguments of about size bytes, with as many parts as fit. There are none if size is 0.
func newSamples(t *testing.T, size int) *samples {
	s := &samples{t: t, large: map[byte][]argument{}}
	for i, text := range []string{"a", "$[0]", "DAY", "all", "6ccd780c-baba-1026-9564-5b8c656024db", "0123456789abcdef", "[1]"} {
		vector := s.cell("vector", "[1,2]")
		s.small = append(s.small, map[byte]argument{
			's': s.text(text), 'i': s.integer(1), 'r': s.cell("double", "1"), 'd': s.cell("decimal(15,2)", "1"),
			't': s.cell("datetime(3)", "2024-02-29 01:02:03"), 'u': s.cell("time(6)", "01:02:03"), 'j': s.json(`{"type":"array"}`),
			'v': vector, 'f': vector, 'g': s.shape([]string{"POINT(0 0)", "LINESTRING(0 0,1 0,1 1,0 0)", "POLYGON((0 0,1 0,1 1,0 0))"}[i%3]),
		})
	}
	if size == 0 {
		return s
	}
	documents := []string{
		"[" + fill("1,", size) + "1]",
		`{"type":"LineString","coordinates":[` + fill("[1,1],", size) + "[2,2]]}",
		"{" + list(`"#":1`, size/10) + "}",
		"[" + fill(`"all",{},[],`, size) + "null]",
		enclosed(`{"a":[`, fill("1,", size)+"1", "]}", value.MaxJSONDepth/2-1),
		`["` + fill("a", size) + `"]`,
	}
	points := min(size/21, 1<<21-8) // the most that functions decode
	shapes := []string{
		"LINESTRING" + circle(points, 1), "POLYGON(" + circle(points, 1) + ")", "MULTIPOINT" + circle(points, 1),
		"MULTILINESTRING(" + list("(# 0,# 1)", points/3) + ")", "MULTIPOLYGON(" + list("((# 0,#.5 0,# 1,# 0))", points/6) + ")",
		"GEOMETRYCOLLECTION(" + list("POINT(# 0)", points/2) + ")",
	}
	for _, unit := range []string{"a", "1", " ", "é", "a,", "%a", "%M", "(a|b)", "<a/>", "1+", "\x01'"} {
		s.large['s'] = append(s.large['s'], s.text(fill(unit, size)))
	}
	for _, text := range []string{documents[0], documents[2]} {
		s.large['s'] = append(s.large['s'], s.text(text))
	}
	for _, text := range documents {
		s.large['j'] = append(s.large['j'], s.json(text))
	}
	for _, wkt := range shapes {
		s.large['g'] = append(s.large['g'], s.shape(wkt))
	}
	for _, wkt := range append(shapes, "POINT(1 1)", "MULTIPOINT("+fill("1 1,", 4*points)+"1 1)") {
		s.external = append(s.external, s.text(wkt), s.text(s.shapeBytes(wkt)[4:]))
	}
	vector := s.cell("vector", "["+fill("1,", min(size, 32000))+"1]")
	s.large['v'], s.large['f'] = []argument{vector}, []argument{vector}
	s.large['i'] = []argument{s.integer(math.MaxInt64), s.integer(math.MinInt64), s.integer(size / 2)}
	s.large['r'] = []argument{s.cell("double", "1.7e308"), s.cell("double", "5e-324")}
	s.large['d'] = []argument{s.cell("decimal(65,30)", strings.Repeat("9", 35)+"."+strings.Repeat("9", 30))}
	return s
}

// special returns the calls of a function that does no work with the general samples.
func (s *samples) special(f testedFunction) (lists [][]argument) {
	with := func(letter byte, args func(large argument) []argument) {
		for _, large := range s.large[letter] {
			lists = append(lists, args(large))
		}
	}
	switch f.sig {
	case SigSpatial:
		lists = append(lists, []argument{s.text(string(spatial.AppendPoint(nil, spatial.WGS84, 1, 1)))})
		for _, a := range s.external {
			lists = append(lists, []argument{a})
		}
	case SigAssign:
		name := s.text("v")
		name.constant = "v"
		for _, letter := range []byte("sj") {
			with(letter, func(a argument) []argument { return []argument{a, name} })
		}
	case tipb.ScalarFuncSig_Repeat, tipb.ScalarFuncSig_Lpad, tipb.ScalarFuncSig_LpadUTF8,
		tipb.ScalarFuncSig_Rpad, tipb.ScalarFuncSig_RpadUTF8:
		with('s', func(a argument) []argument { return []argument{a, s.integer(2 * a.bytes), a}[:len(f.spec)-len(":s")] })
	case tipb.ScalarFuncSig_RegexpReplaceUTF8Sig:
		for _, pattern := range []string{
			"(?=a)", strings.Repeat("a{999}", 20), strings.Repeat("(a?)", 300), `\w+\b`, "[" + fill("a,", 8<<10) + "]",
		} {
			lists = append(lists, []argument{s.text(fill("a", 300) + "é"), s.text(pattern), s.text("$0")})
		}
	case SigAESEncrypt, SigAESDecrypt:
		with('s', func(a argument) []argument { return []argument{s.text("aes-128-ecb"), a, a} })
	case SigJSONValue:
		with('j', func(a argument) []argument {
			return []argument{a, s.text("$"), s.text("json"), s.text("a"), s.text("a"), s.integer(0)}
		})
	case tipb.ScalarFuncSig_JsonContainsPathSig:
		with('j', func(a argument) []argument { return []argument{a, s.text("one"), s.text("$**[0]")} })
	case tipb.ScalarFuncSig_JsonSearchSig:
		with('j', func(a argument) []argument {
			return []argument{a, s.text("all"), s.text("%"), s.text("|"), s.text("$**[*]")}
		})
	case tipb.ScalarFuncSig_JsonExtractSig:
		with('j', func(a argument) []argument { return []argument{a, s.text("$**[0]")} })
	case SigJSONSchemaValid, SigJSONSchemaReport:
		schema := s.json(`{"type":["array","object"],"items":{"$ref":"#"},"additionalProperties":{"$ref":"#"}}`)
		with('j', func(a argument) []argument { return []argument{schema, a} })
	}
	return lists
}

// costly returns calls that take very long, by the names of their functions. The arguments have about size bytes.
func (s *samples) costly(size int) map[string][][]argument {
	text, points := s.text(fill("a", size)), size/16
	almost := fill("a", size/2) + "b"
	ring := func(kind string, radius float64) argument { return s.shape(kind + circle(points, radius)) }
	disk := s.shape("POLYGON(" + circle(points, 2) + ")")
	diagonals := func(fraction string) argument {
		return s.shape("MULTILINESTRING(" + parallels(points/2, fraction) + ")")
	}
	corners := s.shape("MULTIPOINT(" + list("1.9 1.9", points) + ")")
	// Each element of the haystack has all terms of the needle, but only the last one contains it.
	haystack := s.json("[" + list(`[[1],[2]]`, size/10) + ",[[1,2]]]")
	doubling := `{"$ref":"#/definitions/0","definitions":{`
	for i := range 60 {
		doubling += fmt.Sprintf(`"%d":{"allOf":[{"$ref":"#/definitions/%d"},{"$ref":"#/definitions/%[2]d"}]},`, i, i+1)
	}
	ones, xml := s.json("["+fill("1,", size)+"1]"), s.text(enclosed("<a>", "1", "</a>", size/7))
	repeated := func(first []argument, each ...argument) []argument { return append(first, slices.Repeat(each, 500)...) }
	schemas := [][]argument{
		{s.json(doubling + `"60":{}}}`), s.json("1")},
		{s.json(`{"items":{"enum":[` + list("#.5", size/10) + `]}}`), ones},
		{s.json(`{"pattern":"` + fill("a?", size/16) + `b"}`), s.json(` "` + fill("a", size) + `"`)},
		{s.json(`{"anyOf":[` + list(`{"minimum":#}`, size/128) + `]}`), s.json("1")},
	}
	name := func(sig tipb.ScalarFuncSig) string { return sig.String() }
	return map[string][][]argument{
		"st_distance_sphere": {{ring("MULTIPOINT", 1), ring("MULTIPOINT", 2)}},
		"st_distance":        {{diagonals(""), diagonals(".5")}, {ring("MULTIPOINT", 1), ring("LINESTRING", 2)}},
		"st_intersects":      {{diagonals(""), diagonals(".5")}, {disk, corners}},
		"st_contains":        {{disk, ring("MULTIPOINT", 1)}},
		"st_within":          {{ring("MULTIPOINT", 1), disk}},
		"st_disjoint":        {{disk, corners}},
		"st_union":           {{disk, ring("MULTIPOINT", 1)}},
		"st_intersection":    {{disk, ring("MULTIPOINT", 1)}},
		"st_difference":      {{ring("MULTIPOINT", 1), disk}},
		"st_symdifference":   {{ring("MULTIPOINT", 1), disk}},

		name(tipb.ScalarFuncSig_LikeSig):              {{text, s.text("%" + fill("a_", size/2) + "b%"), s.integer('\\')}},
		name(tipb.ScalarFuncSig_RegexpLikeUTF8Sig):    {{text, s.text(fill("a?", size/16) + "[bc]")}},
		name(tipb.ScalarFuncSig_FindInSet):            {{s.text(almost), s.text(fill("a,", size))}},
		name(tipb.ScalarFuncSig_RegexpReplaceUTF8Sig): {{text, s.text("(?=a)a"), s.text("b")}},
		name(SigBenchmark):                            {{s.integer(math.MaxInt64), text}},
		name(SigExtractValue):                         {{xml, s.text("//a//a")}, {xml, s.text("sum(//a)")}},
		name(SigUpdateXML):                            {{xml, s.text("//a[.=//a]"), text}},

		name(tipb.ScalarFuncSig_JsonContainsSig):     {{haystack, s.json("[" + list("[[1,2]]", size/10) + "]")}},
		name(SigJSONOverlaps):                        {{haystack, s.json("[" + list("[[2],[1]]", size/10) + "]")}},
		name(tipb.ScalarFuncSig_JsonContainsPathSig): {repeated([]argument{ones, s.text("one")}, s.text("$**.a"))},
		name(tipb.ScalarFuncSig_JsonSearchSig):       {repeated([]argument{ones, s.text("all"), text, s.text("|")}, s.text("$[*]"))},
		name(tipb.ScalarFuncSig_JsonRemoveSig):       {repeated([]argument{ones}, s.text("$[0]"))},
		name(tipb.ScalarFuncSig_JsonArrayInsertSig):  {repeated([]argument{ones}, s.text("$[0]"), s.json("1"))},
		name(SigJSONSchemaValid):                     schemas,
		name(SigJSONSchemaReport):                    schemas[:1],
	}
}

// parallels returns n long diagonal lines, whose bounding boxes all overlap.
func parallels(n int, fraction string) string {
	lines := make([]string, n)
	for i := range lines {
		lines[i] = fmt.Sprintf("(%d%s 0,%d%[2]s 1000000)", i, fraction, 1000000+i)
	}
	return strings.Join(lines, ",")
}

// oversized returns calls with arguments of a few megabytes that need more memory than there is.
func (s *samples) oversized() map[string][]argument {
	const size = 2 << 20
	ones := "[" + fill("1,", size) + "1]"
	name := func(sig tipb.ScalarFuncSig) string { return sig.String() }
	document, line := s.json(ones), s.shape("LINESTRING("+list("# 0", size/256)+")")
	return map[string][]argument{
		name(tipb.ScalarFuncSig_JsonPrettySig):        {s.json(enclosed("[", fill("1,", 2*size)+"1", "]", value.MaxJSONDepth-1))},
		name(tipb.ScalarFuncSig_JsonExtractSig):       append([]argument{document}, slices.Repeat([]argument{s.text("$")}, 30)...),
		name(tipb.ScalarFuncSig_JsonMergePreserveSig): slices.Repeat([]argument{document}, 30),
		name(SigJSONSchemaValid):                      {s.json("{}"), document},
		name(tipb.ScalarFuncSig_CastStringAsJson):     {s.text("[" + fill("1,", 13*size) + "1]")},
		name(SigExtractValue):                         {s.text(fill("<a/>", 2*size)), s.text("/a")},
		name(tipb.ScalarFuncSig_LikeSig):              {s.text("a"), s.text(fill("%a", size)), s.integer('\\')},
		name(tipb.ScalarFuncSig_RegexpUTF8Sig):        {s.text("a"), s.text(strings.Repeat("a{999}", 2000))},
		"multilinestring":                             slices.Repeat([]argument{line}, 3000),
		"st_geomfromtext":                             {s.text("MULTIPOINT(" + fill("1 1,", 2*size) + "1 1)")},
	}
}
