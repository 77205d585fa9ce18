package expr

import (
	"slices"
	"uuid"

	"github.com/scree-db/scree/codec/value"
)

// swapped reports whether argument 1 sets the swap flag. It moves the high time bytes of a version 1 UUID to the front, so that
// UUIDs sort by time.
func (f *frame) swapped(i int) bool { return len(f.a) > 1 && f.a[1].int(i) != 0 }

func uuidToBinRow(f *frame, i int) error {
	b, ok := parseUUID(f.a[0].str(i))
	if !ok {
		return value.Errorf(1411, "Incorrect string value: '%s' for function uuid_to_bin", f.a[0].str(i))
	}
	if f.swapped(i) {
		return f.put(i, slices.Concat(b[6:8], b[4:6], b[:4], b[8:]))
	}
	return f.put(i, b[:])
}

func binToUUIDRow(f *frame, i int) error {
	b := f.a[0].str(i)
	if len(b) != 16 {
		return value.Errorf(1411, "Incorrect string value: '%s' for function bin_to_uuid", b)
	}
	if f.swapped(i) {
		b = slices.Concat(b[4:8], b[2:4], b[:2], b[8:])
	}
	return f.putUUID(i, uuid.UUID(b))
}

// putUUID stores 16 bytes as text with dashes.
func (f *frame) putUUID(i int, b uuid.UUID) error {
	out, err := b.AppendText(f.out.data)
	return f.putFound(i, out, true, err)
}

// bindUUIDShort binds UUID_SHORT: a counter whose start is built from random bits and the time in seconds. MySQL uses the server ID
// instead of the random bits.
func bindUUIDShort(*frame) (kernel, error) {
	next := uint64(0)
	return eachRow(func(f *frame, i int) error {
		if next == 0 {
			x, err := f.random()
			if err != nil {
				return err
			}
			if f.ctx.Now == nil {
				return &UnsupportedError{What: "UUID_SHORT without a clock"}
			}
			next = x>>57<<56 | uint64(uint32(f.ctx.Now().Unix()))<<24 | x&(1<<20-1)
		}
		next++
		f.out.i64[i] = int64(next)
		return nil
	}), nil
}
