package infoschema

import "github.com/scree-db/scree/codec/spatial"

// spatialDefinitions has the catalog of reference systems, in the format of definitions.
const spatialDefinitions = `
ST_SPATIAL_REFERENCE_SYSTEMS
	SRS_NAME l, SRS_ID u, ORGANIZATION l, ORGANIZATION_COORDSYS_ID u, DEFINITION t, DESCRIPTION t
`

// referenceSystems lists the systems that the spatial functions know. Programs use those that they find here.
func referenceSystems(Source) (rows []Row) {
	for _, srid := range spatial.KnownSRIDs() {
		var organization, code any
		if srid != spatial.Plane {
			organization, code = "EPSG", uint64(srid)
		}
		name, definition, _ := spatial.System(srid)
		rows = append(rows, Row{name, uint64(srid), organization, code, definition, nil})
	}
	return rows
}

// systemName returns the SRS_NAME for an SRID, which is NULL if the system is not known.
func systemName(srid uint32) any {
	if name, _, ok := spatial.System(srid); ok {
		return name
	}
	return nil
}
