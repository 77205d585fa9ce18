package datum

import (
	"fmt"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/value"
)

// The descending form of a key datum sorts in the opposite order, with NULL last. Its payload is the complement of the ascending
// one. Its flag is the ascending one XOR FlagNullDesc, so a key can be decoded without the definition of its index, and decoders
// that predate the form reject it.
const (
	// FlagNullDesc is NULL in descending form. It is the greatest flag of that form.
	FlagNullDesc = 0xEF
	// flagMinDesc is the least one.
	flagMinDesc = FlagDuration ^ FlagNullDesc
)

// IsDescending reports whether b begins with a datum in descending form.
func IsDescending(b []byte) bool { return len(b) > 0 && b[0] >= flagMinDesc && b[0] <= FlagNullDesc }

// Invert converts one result of AppendKey, or a prefix of it, to the descending form or back, in place. JSON, MinNotNull and
// MaxValue have no descending form.
func Invert(b []byte) {
	if len(b) == 0 {
		return
	}
	b[0] ^= FlagNullDesc
	for i := 1; i < len(b); i++ {
		b[i] = ^b[i]
	}
}

// AppendAscending appends the first datum of b in ascending form, whichever form it has, and returns what follows it in b.
func AppendAscending(dst, b []byte) (out, rest []byte, err error) {
	if rest, err = Skip(b); err != nil {
		return nil, nil, err
	}
	out = append(dst, b[:len(b)-len(rest)]...)
	if IsDescending(b) {
		Invert(out[len(dst):])
	}
	return out, rest, nil
}

func decodeDescending(b []byte) (d Datum, rest []byte, err error) {
	one, rest, err := AppendAscending(nil, b)
	if err != nil {
		return Datum{}, nil, err
	}
	d, _, err = Decode(one)
	return d, rest, err
}

// skipDescending is Skip for a descending datum. It inverts a copy of as much as it has to check.
func skipDescending(b []byte) (rest []byte, err error) {
	const (
		number  = 1 + 8
		group   = 8 + 1 // of a string; the last byte is 0 if another group follows
		decimal = 64    // more than the longest one
	)
	switch b[0] ^ FlagNullDesc {
	case FlagNull:
		return b[1:], nil
	case FlagInt, FlagUint, FlagFloat, FlagDuration:
		if len(b) >= number {
			return b[number:], nil
		}
	case FlagBytes:
		rest = b[1:]
		for len(rest) >= group && rest[group-1] == 0 {
			rest = rest[group:]
		}
		var last [group]byte
		if _, err := memcmp.SkipBytes(appendComplement(last[:0], rest[:min(len(rest), group)])); err == nil {
			return rest[group:], nil
		}
	case FlagDecimal:
		var buf [decimal]byte
		head := appendComplement(buf[:0], b[1:min(len(b), decimal)])
		if _, after, err := value.DecodeDecimalBinary(head); err == nil {
			return b[1+len(head)-len(after):], nil
		}
	}
	return nil, fmt.Errorf("%w: truncated or malformed descending datum %x", ErrInvalid, b[:min(len(b), 32)])
}

func appendComplement(dst, b []byte) []byte {
	for _, c := range b {
		dst = append(dst, ^c)
	}
	return dst
}
