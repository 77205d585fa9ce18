package expr

import (
	"bytes"
	"encoding/binary"
	"uuid"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
)

// randomFunctions need Context.Random; without it they fail with an *UnsupportedError when they are evaluated.
func randomFunctions() functions {
	return functions{
		tipb.ScalarFuncSig_Rand:          {spec: ":r", row: randRow, volatile: true},
		tipb.ScalarFuncSig_RandomBytes:   {spec: "i:s", row: randomBytesRow, volatile: true},
		tipb.ScalarFuncSig_UUID:          {spec: ":s", bind: bindUUID, volatile: true},
		tipb.ScalarFuncSig_UUIDv4:        {spec: ":s", row: randomUUIDRow(4), volatile: true},
		tipb.ScalarFuncSig_UUIDv7:        {spec: ":s", row: randomUUIDRow(7), volatile: true},
		tipb.ScalarFuncSig_IsUUID:        {spec: "s:i", row: testRow(isUUID)},
		tipb.ScalarFuncSig_UUIDVersion:   {spec: "s:i", row: uuidVersionRow},
		tipb.ScalarFuncSig_UUIDTimestamp: {spec: "s:d", row: uuidTimestampRow},
	}
}

// random is the next random word.
func (f *frame) random() (uint64, error) {
	if f.ctx.Random == nil {
		return 0, &UnsupportedError{What: f.expr.Sig.String() + " without a source of random numbers"}
	}
	return f.ctx.Random(), nil
}

func randRow(f *frame, i int) error {
	x, err := f.random()
	f.out.f64[i] = float64(x>>11) / (1 << 53)
	return err
}

// randomBytesMax is the longest string of RANDOM_BYTES.
const randomBytesMax = 1024

func randomBytesRow(f *frame, i int) error {
	n := f.a[0].int(i)
	if n < 1 || n > randomBytesMax {
		return outOfRange("length", "random_bytes")
	}
	for ; n > 0; n -= 8 {
		x, err := f.random()
		if err != nil {
			return err
		}
		word := binary.LittleEndian.AppendUint64(nil, x)
		f.out.data = append(f.out.data, word[:min(n, 8)]...)
	}
	f.out.end(i)
	return nil
}

// uuidEpoch is the Unix epoch in the 100 ns ticks of UUIDs, which count from 15 October 1582.
const uuidEpoch = 122192928000000000

// bindUUID makes UUIDs of version 1: the statement's time, one tick further with each, and a random node.
func bindUUID(*frame) (kernel, error) {
	ticks, node := uint64(0), uint64(0)
	return eachRow(func(f *frame, i int) error {
		if ticks == 0 {
			var err error
			if node, err = f.random(); err != nil {
				return err
			}
			if f.ctx.Now == nil {
				return &UnsupportedError{What: "UUID without a clock"}
			}
			ticks = uint64(f.ctx.Now().UnixNano()/100) + uuidEpoch + node>>52
		}
		ticks++
		var b [16]byte
		binary.BigEndian.PutUint32(b[0:], uint32(ticks))
		binary.BigEndian.PutUint16(b[4:], uint16(ticks>>32))
		binary.BigEndian.PutUint16(b[6:], uint16(ticks>>48)&0x0fff|0x1000)
		binary.BigEndian.PutUint64(b[8:], node&0x3fff01ffffffffff|0x8000010000000000) // variant, and a node that is no hardware address
		return f.putUUID(i, b)
	}), nil
}

// randomUUIDRow makes UUIDs of random bits but for their version and variant. Those of version 7 begin with the time in
// milliseconds.
func randomUUIDRow(version byte) rowFn {
	return func(f *frame, i int) error {
		var b uuid.UUID
		for _, half := range [][]byte{b[:8], b[8:]} {
			x, err := f.random()
			if err != nil {
				return err
			}
			binary.BigEndian.PutUint64(half, x)
		}
		b[6], b[8] = b[6]&0x0f|version<<4, b[8]&0x3f|0x80
		if version == 7 {
			if f.ctx.Now == nil {
				return &UnsupportedError{What: "UUID_V7 without a clock"}
			}
			ms := uint64(f.ctx.Now().UnixMilli())
			binary.BigEndian.PutUint32(b[:], uint32(ms>>16))
			binary.BigEndian.PutUint16(b[4:], uint16(ms))
		}
		return f.putUUID(i, b)
	}
}

// parseUUID accepts 32 hexadecimal digits, with the usual dashes or without. With dashes, they may stand in braces.
func parseUUID(s []byte) (b uuid.UUID, ok bool) {
	ok = !bytes.HasPrefix(s, []byte("urn:")) && b.UnmarshalText(s) == nil
	return b, ok
}

func isUUID(s []byte) bool {
	_, ok := parseUUID(s)
	return ok
}

// uuidAt is the UUID in argument 0, or the error that there is none.
func (f *frame) uuidAt(i int) (uuid.UUID, error) {
	s := f.a[0].str(i)
	if b, ok := parseUUID(s); ok {
		return b, nil
	}
	return uuid.Nil(), value.Errorf(1411, "Incorrect string value: %.128q for function uuid", s)
}

func uuidVersionRow(f *frame, i int) error {
	b, err := f.uuidAt(i)
	if err != nil {
		return err
	}
	return f.setInt(i, int(b[6]>>4))
}

// uuidTimestampRow is the Unix time in a UUID of version 1, 6 or 7; others have none.
func uuidTimestampRow(f *frame, i int) error {
	b, err := f.uuidAt(i)
	if err != nil {
		return err
	}
	front := binary.BigEndian.Uint64(b[:])
	low, mid, high := front>>32, front>>16&0xffff, front&0x0fff
	switch b[6] >> 4 {
	case 1:
		return f.putTicks(i, high<<48|mid<<32|low)
	case 6:
		return f.putTicks(i, low<<28|mid<<12|high)
	case 7:
		return f.putDec(i, value.DecimalFromScaled(int64(low<<16|mid), 3), true)
	default:
		return f.setNull(i)
	}
}

func (f *frame) putTicks(i int, ticks uint64) error {
	return f.putDec(i, value.DecimalFromScaled(int64(ticks)-uuidEpoch, 7), true)
}
