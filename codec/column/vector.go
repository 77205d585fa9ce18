package column

import "github.com/pingcap/tipb/go-tipb"

// VectorType returns the type VECTOR(dimensions), or VECTOR if dimensions is 0. As in MySQL, it is a binary string whose Flen
// counts bytes, so rows, groups and joins need no code for it. Every value of a VECTOR(n) has n finite elements. A value of a
// VECTOR has any number of them, but at least one; a table stores at most value.DefaultVectorDimensions.
func VectorType(dimensions int) *tipb.FieldType {
	ft := &tipb.FieldType{Tp: TypeMySQLVector, Flag: FlagBinary, Flen: UnspecifiedLength, Charset: "binary", Collate: -63}
	if dimensions > 0 {
		ft.Flen = int32(4 * dimensions)
	}
	return ft
}

// IsVector reports whether a type is SQL's VECTOR. ft may be nil.
func IsVector(ft *tipb.FieldType) bool { return ft.GetTp() == TypeMySQLVector }

// Dimensions returns the n of a VECTOR(n), and 0 for a VECTOR.
func Dimensions(ft *tipb.FieldType) int { return int(max(ft.Flen, 0) / 4) }
