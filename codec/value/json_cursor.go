package value

// JSONCursor points to a value inside a binary JSON document.
type JSONCursor struct{ v jsonValue }

// OpenJSON returns a cursor at the root of a binary JSON document.
func OpenJSON(bin []byte) (JSONCursor, error) {
	v, err := openJSON(bin)
	return JSONCursor{v}, err
}

// Document returns the value as a standalone binary JSON document.
func (c JSONCursor) Document() ([]byte, error) { return c.v.appendTo(nil) }

// Elements calls each for every element of an array or object, with its key and a cursor at its value. The key is nil in an array
// and otherwise aliases the document.
func (c JSONCursor) Elements(each func(key []byte, value JSONCursor) error) error {
	n, err := c.v.count()
	for i := 0; i < n && err == nil; i++ {
		var key []byte
		if c.v.typ == JSONObject {
			if key, err = c.v.key(i); err != nil {
				return err
			}
		}
		var e jsonValue
		if e, err = c.v.at(i, n); err == nil {
			err = each(key, JSONCursor{e})
		}
	}
	return err
}

// IsContainer reports whether the value is an array or an object.
func (c JSONCursor) IsContainer() bool { return c.v.isContainer() }

// Type returns the value's type byte.
func (c JSONCursor) Type() byte { return c.v.typeByte() }
