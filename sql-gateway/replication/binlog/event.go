package binlog

import (
	"encoding/binary"
	"hash/crc32"
)

// Event types.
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

// Event flags.
const (
	flagArtificial  = 0x20 // generated for a reader; not part of any file
	flagIgnorable   = 0x80
	flagSuppressUse = 0x08 // a QUERY event that needs no default database
)

const (
	headerSize   = 19 // common header of all events
	checksumSize = 4
)

// event holds the variable fields of an event header. The header layout is:
//
//	seconds u32 | type u8 | server ID u32 | length u32 | end position u32 | flags u16
type event struct {
	typ     byte
	flags   uint16
	seconds uint32
	// end is the position after the event. The header stores its low 32 bits.
	end uint64
}

// beginEvent appends space for the header. The caller appends the body.
func beginEvent(dst []byte) []byte { return append(dst, make([]byte, headerSize)...) }

// finish fills in the header of the event in b and appends its checksum.
func (e event) finish(b []byte, server uint32) []byte {
	binary.LittleEndian.PutUint32(b, e.seconds)
	b[4] = e.typ
	binary.LittleEndian.PutUint32(b[5:], server)
	binary.LittleEndian.PutUint32(b[9:], uint32(len(b)+checksumSize))
	binary.LittleEndian.PutUint32(b[13:], uint32(e.end))
	binary.LittleEndian.PutUint16(b[17:], e.flags)
	return binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

// eventSize returns the length of the first event in b.
func eventSize(b []byte) int { return int(binary.LittleEndian.Uint32(b[9:])) }

// appendLength appends n as a MySQL length-encoded integer of 1, 3, 4 or 9 bytes.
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

// lengthSize returns the number of bytes that appendLength appends for n.
func lengthSize(n uint64) uint64 { return uint64(len(appendLength(make([]byte, 0, 9), n))) }
