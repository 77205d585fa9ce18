package column

// Zone bounds the values of a column in a block of rows.
type Zone struct {
	Kind  Kind
	Rows  int // of the block
	Nulls int // rows that are NULL
	// Bounded means that Min <= v <= Max holds for all values that are not NULL, and that there are such. It is false for
	// kinds Decimal128 and Decimal256.
	Bounded  bool
	Min, Max Bound
}

// Bound is a value, in the field of its kind: Int64 for Decimal64, too.
type Bound struct {
	Int64   int64
	Uint64  uint64
	Float64 float64
	// Bytes may be cut or rounded up, in the order of bytes. A Max that is nil is no bound.
	Bytes []byte
}
