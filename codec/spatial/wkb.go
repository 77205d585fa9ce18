package spatial

import "github.com/peterstace/simplefeatures/geom"

// FromWKB returns the value of well-known binary in any byte order.
func (f Function) FromWKB(wkb []byte, in Input) ([]byte, error) {
	s := scanner{rest: wkb, bounds: emptyBox}
	if !s.shape(Any, 0) || len(s.rest) > 0 {
		return nil, f.errInvalid()
	}
	if s.points > maxPoints {
		return nil, f.errTooLarge()
	}
	if err := in.Budget.reserve(decodedBytes(s.points, s.members)); err != nil {
		return nil, err
	}
	g, err := geom.UnmarshalWKB(wkb, geom.NoValidate{})
	if err != nil {
		return nil, f.errInvalid()
	}
	return f.fromExternal(g, "WKB", in)
}

// WKB returns the well-known binary of v.
func (v Value) WKB(options string) ([]byte, error) {
	g, err := v.external(options)
	return g.AsBinary(), err
}
