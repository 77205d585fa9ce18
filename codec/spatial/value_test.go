package spatial

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
)

const testFunction Function = "f"

var sampleTexts = []string{
	"POINT(1 -2.5e-30)", "LINESTRING(0 0,1 1,2 0)", "POLYGON((0 0,9 0,9 9,0 9,0 0),(1 1,2 1,2 2,1 1))", "MULTIPOINT((1 1),(2 2))",
	"MULTILINESTRING((0 0,1 1),(2 2,3 1))", "MULTIPOLYGON(((0 0,1 0,1 1,0 0)),((5 5,6 5,6 6,5 5)))", "GEOMETRYCOLLECTION EMPTY",
	"GEOMETRYCOLLECTION(POINT(1 1),GEOMETRYCOLLECTION(LINESTRING(0 0,1e300 1)))", "POLYGON((0 0,2 2,2 0,0 2,0 0))",
}

func mustValue(t testing.TB, text string) Value {
	data, err := testFunction.FromWKT([]byte(text), Input{})
	require.NoError(t, err, text)
	v, err := testFunction.Parse(data)
	require.NoError(t, err)
	return v
}

func requireCode(t *testing.T, code uint16, err error) {
	t.Helper()
	var e *value.Error
	require.ErrorAs(t, err, &e)
	require.Equal(t, code, e.Code, e.Message)
}

// checkValue requires that a value survives its formats, and that no function panics on it.
func checkValue(t *testing.T, data []byte) {
	v, err := testFunction.Parse(data)
	require.NoError(t, err)
	if key, err := AppendIndexKey(nil, data); !v.IsEmpty() {
		require.NoError(t, err)
		require.True(t, inRanges(newWindow(v.bounds, false).Ranges(), key))
	}
	_, _ = v.MBR()
	if _, err := testFunction.construct(data); err != nil || v.SRID() != Plane {
		return
	}
	text, err := v.AppendWKT(nil, "")
	require.NoError(t, err)
	require.Equal(t, data, mustValue(t, string(text)).data)
	wkb, err := v.WKB("")
	require.NoError(t, err)
	again, err := testFunction.FromWKB(wkb, Input{})
	require.NoError(t, err)
	require.Equal(t, data, again)
	doc, err := v.GeoJSON(math.MaxInt32, WithBoundingBox|WithShortCRS)
	require.NoError(t, err)
	again, err = testFunction.FromGeoJSON(doc, GeoJSONInput{})
	require.NoError(t, err)
	require.Equal(t, data, again)
	if other := mustValue(t, sampleTexts[2]); !v.IsEmpty() { // errors are allowed: the shape may be invalid
		_, _ = Contains(other, v)
		_, _ = Contains(v, other)
		_, _ = Distance(v, other)
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range sampleTexts {
		f.Add(mustValue(f, text).data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, ok := Parse(data); ok {
			checkValue(t, data)
		}
		if data, err := testFunction.FromWKB(data[min(len(data), sridLen):], Input{}); err == nil {
			checkValue(t, data)
		}
	})
}

func FuzzWKT(f *testing.F) {
	for _, text := range sampleTexts {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if data, err := testFunction.FromWKT([]byte(text), Input{}); err == nil {
			checkValue(t, data)
		}
	})
}

func FuzzGeoJSON(f *testing.F) {
	f.Add(`{"type":"FeatureCollection","features":[
		{"type":"Feature","properties":{},"geometry":{"type":"Point","coordinates":[1,2]}}]}`)
	for _, text := range sampleTexts {
		doc, err := mustValue(f, text).GeoJSON(3, WithLongCRS)
		require.NoError(f, err)
		printed, err := value.AppendJSONText(nil, doc)
		require.NoError(f, err)
		f.Add(string(printed))
	}
	f.Fuzz(func(t *testing.T, text string) {
		doc, err := value.ParseJSON([]byte(text))
		if err != nil {
			return
		}
		if data, err := testFunction.FromGeoJSON(doc, GeoJSONInput{}); err == nil && data != nil {
			checkValue(t, data)
		}
	})
}

// TestDecodersBoundDepthAndCounts shows that no input makes the library recurse or allocate beyond its own size.
func TestDecodersBoundDepthAndCounts(t *testing.T) {
	nested := func(depth int) string {
		return strings.Repeat("GEOMETRYCOLLECTION(", depth) + "POINT(1 1)" + strings.Repeat(")", depth)
	}
	checkValue(t, mustValue(t, nested(maxDepth)).data)
	for _, depth := range []int{maxDepth + 1, 100_000} {
		_, err := testFunction.FromWKT([]byte(nested(depth)), Input{})
		requireCode(t, codeInvalidData, err)
		wkb := append(bytes.Repeat(appendCount(appendHeader(nil, Collection), 1), depth), AppendPoint(nil, 0, 1, 1)[sridLen:]...)
		_, err = testFunction.FromWKB(wkb, Input{})
		requireCode(t, codeInvalidData, err)
	}
	for kind := LineString; kind <= Collection; kind++ {
		_, err := testFunction.FromWKB(appendCount(appendHeader(nil, kind), math.MaxUint32), Input{})
		requireCode(t, codeInvalidData, err)
	}
	_, err := testFunction.FromWKT([]byte("MULTIPOINT("+strings.Repeat("0 0,", maxPoints)+"0 0)"), Input{})
	requireCode(t, value.CodeNotSupported, err)
}

// TestOverlayOfManyCrossingsIsRefused uses two zigzags of which every segment crosses every one of the other.
func TestOverlayOfManyCrossingsIsRefused(t *testing.T) {
	const n = 1000
	var across, along []string
	for i := range n {
		across, along = append(across, fmt.Sprint(i%2*n, " ", i)), append(along, fmt.Sprint(i, " ", i%2*(n-1)))
	}
	line := func(points []string) Value { return mustValue(t, "LINESTRING("+strings.Join(points, ",")+")") }
	_, err := Contains(line(across), line(along))
	requireCode(t, value.CodeNotSupported, err)
	holds, err := Contains(line(across), line(across[:10]))
	require.NoError(t, err)
	require.True(t, holds)
}

func TestPredicatesHoldAtAnyMagnitude(t *testing.T) {
	for _, exponent := range []string{"e-300", "e0", "e300"} {
		shape := func(text string) Value { return mustValue(t, strings.ReplaceAll(text, "u", exponent)) }
		triangle := shape("POLYGON((0 0,8u 0,0 8u,0 0))")
		for text, want := range map[string]bool{
			"POINT(3u 3u)": true, "POINT(5u 5u)": false, "LINESTRING(1u 1u,2u 3u)": true, "LINESTRING(6u 5u,5u 7u)": false,
		} {
			for _, predicate := range []func(a, b Value) (bool, error){Contains, Intersects} {
				holds, err := predicate(triangle, shape(text))
				require.NoError(t, err)
				require.Equal(t, want, holds, "%s at %s", text, exponent)
			}
		}
	}
}

// Whatever is recognized in a file is well-formed.
func FuzzRecognize(f *testing.F) {
	for _, text := range sampleTexts {
		data := mustValue(f, text).data
		for _, seed := range []string{text, "SRID=1;" + text, string(data), string(data[sridLen:]), hex.EncodeToString(data)} {
			f.Add([]byte(seed))
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if v, _, err := Recognize(data); err == nil {
			placed, err := v.Placed(Plane, true)
			require.NoError(t, err)
			_, ok := Parse(placed)
			require.True(t, ok)
		}
	})
}
