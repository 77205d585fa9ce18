package expr

import "github.com/scree-db/scree/codec/spatial"

// spatialOperations has the planar functions that combine, compare and validate geometries.
func spatialOperations() spatialFamily {
	equals := ofGeometries("gg", SpatialTruth, func(c spatialCall, a, b spatial.Value) error {
		if err := spatial.CheckPlanar(a, b); err != nil {
			return err
		}
		return c.putTruth(spatial.Equals(a, b))
	})
	equals.Intersecting = true
	return spatialFamily{
		"st_equals":   equals,
		"st_touches":  partialPredicate(spatial.Touches),
		"st_crosses":  partialPredicate(spatial.Crosses),
		"st_overlaps": partialPredicate(spatial.Overlaps),
		"st_disjoint": ofPlanar("gg", SpatialTruth, func(c spatialCall, a, b spatial.Value) error {
			intersects, err := spatial.Intersects(a, b)
			return c.putTruth(!intersects, err)
		}),

		"st_union":         setOperation(spatial.Union),
		"st_intersection":  setOperation(spatial.Intersection),
		"st_difference":    setOperation(spatial.Difference),
		"st_symdifference": setOperation(spatial.SymmetricDifference),

		"st_centroid":   derivesShape(spatial.Value.Centroid),
		"st_convexhull": derivesShape(spatial.Value.ConvexHull),
		"st_isvalid":    ofGeometry("g", SpatialTruth, func(c spatialCall, v spatial.Value) error { return c.putTruth(v.IsValid()) }),
		"st_validate": derivesShape(func(v spatial.Value) ([]byte, error) {
			if valid, err := v.IsValid(); !valid {
				return nil, err
			}
			return v.Bytes(), nil
		}),
	}
}

// partialPredicate is planarPredicate for one that is NULL for some dimensions.
func partialPredicate(test func(a, b spatial.Value) (holds, defined bool, err error)) SpatialFunction {
	f := ofPlanar("gg", SpatialTruth, func(c spatialCall, a, b spatial.Value) error {
		holds, defined, err := test(a, b)
		if !defined {
			return c.putNull()
		}
		return c.putTruth(holds, err)
	})
	f.Intersecting = true
	return f
}

func setOperation(of func(a, b spatial.Value) ([]byte, error)) SpatialFunction {
	return ofGeometries("gg", SpatialGeometry, func(c spatialCall, a, b spatial.Value) error { return c.putBytes(of(a, b)) })
}

func derivesShape(of func(spatial.Value) ([]byte, error)) SpatialFunction {
	return ofGeometry("g", SpatialGeometry, func(c spatialCall, v spatial.Value) error { return c.putBytes(of(v)) })
}
