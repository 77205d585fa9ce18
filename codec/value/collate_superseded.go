package value

// The field type IDs of utf8mb4_0900_ai_ci. Releases up to 0.8.0 applied the contractions of the Unicode table to it, and gave
// U+FDFA 18 weights; MySQL does neither. Keys with those weights are stored, so the old rules remain as a collation of their own.
// It has no name and is not listed: everything but CollatorByID treats it as the current one.
const (
	Current0900    int32 = -255
	Superseded0900 int32 = -(1<<16 | 255)
)

var superseded0900 = newWeightCollator(ducet900, false)

// PublicID returns the field type ID under which a collation is known outside the cluster.
func PublicID(id int32) int32 {
	if id == Superseded0900 {
		return Current0900
	}
	return id
}

// SupersededID returns the field type ID of the collation that release 0.8.0 meant by id.
func SupersededID(id int32) int32 {
	if id == Current0900 {
		return Superseded0900
	}
	return id
}

// StoredID converts between a field type ID and its form in stored definitions, in either direction. Earlier releases have stored
// the superseded rules under the public ID, so the two are exchanged.
func StoredID(id int32) int32 {
	if id == Superseded0900 {
		return Current0900
	}
	return SupersededID(id)
}
