package binlog

import (
	"encoding/binary"
	"hash/crc32"
)

// The types of events.
const (
	eventQuery             = 2
	eventRotate            = 4
	eventFormatDescription = 15
	eventXID               = 16
	eventTableMap          = 19
	eventHeartbeat         = 27
	eventIgnorable         = 28
	eventWriteRows         = 30
	eventUpdateRows        = 31
	eventDeleteRows        = 32
	eventGTID              = 33
	eventPreviousGTIDs     = 35
	eventHeartbeatV2       = 41
)

// Flags of events.
const (
	flagArtificial  = 0x20 // made for a reader: it is in no file
	flagIgnorable   = 0x80
	flagSuppressUse = 0x08 // a QUERY that needs no current database
)

const (
	headerSize   = 19 // of every event
	checksumSize = 4
)

// Header of an event:
//
//	seconds u32 | type u8 | server id u32 | length u32 | position behind the event u32 | flags u16
type event struct {
	typ     byte
	flags   uint16
	seconds uint32
	// end is the position behind the event, of which the header has 32 bits.
	end uint64
}

// beginEvent appends room for the header, behind which the body goes.
func beginEvent(dst []byte) []byte { return append(dst, make([]byte, headerSize)...) }

// finish completes an event that is all of b.
func (e event) finish(b []byte, server uint32) []byte {
	binary.LittleEndian.PutUint32(b, e.seconds)
	b[4] = e.typ
	binary.LittleEndian.PutUint32(b[5:], server)
	binary.LittleEndian.PutUint32(b[9:], uint32(len(b)+checksumSize))
	binary.LittleEndian.PutUint32(b[13:], uint32(e.end))
	binary.LittleEndian.PutUint16(b[17:], e.flags)
	return binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

// eventSize is the length of the event that b begins with.
func eventSize(b []byte) int { return int(binary.LittleEndian.Uint32(b[9:])) }

// appendLength appends a number in MySQL's form of one, three, four or nine bytes.
func appendLength(dst []byte, n uint64) []byte {
	switch {
	case n < 251:
		return append(dst, byte(n))
	case n < 1<<16:
		return appendLittle(append(dst, 0xfc), n, 2)
	case n < 1<<24:
		return appendLittle(append(dst, 0xfd), n, 3)
	default:
		return appendLittle(append(dst, 0xfe), n, 8)
	}
}

// lengthSize is how many bytes appendLength appends.
func lengthSize(n uint64) uint64 { return uint64(len(appendLength(make([]byte, 0, 9), n))) }
