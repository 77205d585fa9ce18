package binlog

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Files begin with four bytes that say what they are, a FORMAT_DESCRIPTION event, and the transactions of the files before, as the GTIDs of a
// PREVIOUS_GTIDS event.
const (
	magicSize         = 4
	formatSize        = headerSize + 2 + versionSize + 4 + 1 + 42 + 1 + checksumSize
	noGTIDsSize       = headerSize + 8 + checksumSize
	previousGTIDsSize = noGTIDsSize + 16 + 8 + 8 + 8
	fileHeaderSize    = magicSize + formatSize + previousGTIDsSize
)

// Header implements changes.Sizer.
func (w *Writer) Header() uint64 { return fileHeaderSize }

// FileSize is the length of a file. All but the last one end with a ROTATE event.
func FileSize(f changes.File, last bool) uint64 {
	size := max(f.Size, fileHeaderSize)
	if last {
		return size
	}
	return size + uint64(len(appendRotate(beginEvent(nil), changes.Position{File: f.Number + 1}))) + checksumSize
}

// BaseName is what the names of files begin with.
const BaseName = "binlog"

// FileName is the name of a file of the log.
func FileName(number uint32) string { return fmt.Sprintf("%s.%06d", BaseName, number) }

// FileNumber is the opposite of FileName; ok is false for other names.
func FileNumber(name string) (number uint32, ok bool) {
	digits, ok := strings.CutPrefix(name, BaseName+".")
	n, err := strconv.ParseUint(digits, 10, 32)
	return uint32(n), ok && err == nil && FileName(uint32(n)) == name
}

const versionSize = 50 // of the server's version

// postHeaders are the lengths of what is of a fixed length in the events of each type, from 1 on.
var postHeaders = []byte{
	0, 13, 0, 8, 0, 0, 0, 0, 4, 0, 4, 0, 0, 0, 99, 0, 4, 26, 8, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 10, 10, 10, 42, 42, 0, 18, 52, 0, 10, 40, 0, 0,
}

// appendFormat appends the body of a FORMAT_DESCRIPTION event:
//
//	4 u16 | version | seconds u32 | length of headers u8 | lengths of the events' fixed parts | 1: CRC32
func (w *Writer) appendFormat(dst []byte, seconds uint32) []byte {
	var version [versionSize]byte
	copy(version[:versionSize-1], w.Version)
	dst = append(append(dst, 4, 0), version[:]...)
	dst = append(binary.LittleEndian.AppendUint32(dst, seconds), headerSize)
	return append(append(dst, postHeaders...), 1)
}

// appendPreviousGTIDs appends that the log has all transactions up to one: number of UUIDs u64, UUID, number of intervals u64, from u64, before u64.
func (w *Writer) appendPreviousGTIDs(dst []byte, last uint64) []byte {
	if last == 0 {
		return binary.LittleEndian.AppendUint64(dst, 0)
	}
	dst = append(binary.LittleEndian.AppendUint64(dst, 1), w.UUID[:]...)
	for _, n := range []uint64{1, 1, last + 1} {
		dst = binary.LittleEndian.AppendUint64(dst, n)
	}
	return dst
}
