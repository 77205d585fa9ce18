package binlog

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// A file starts with a four-byte magic number, a FORMAT_DESCRIPTION event, and a PREVIOUS_GTIDS event with the GTID set of all
// earlier files.
const (
	magicSize         = 4
	formatSize        = headerSize + 2 + versionSize + 4 + 1 + 42 + 1 + checksumSize
	noGTIDsSize       = headerSize + 8 + checksumSize
	previousGTIDsSize = noGTIDsSize + 16 + 8 + 8 + 8
	fileHeaderSize    = magicSize + formatSize + previousGTIDsSize
)

// Header implements changes.Sizer.
func (w *Writer) Header() uint64 { return fileHeaderSize }

// FileSize returns the length of a file. Every file except the last ends with a ROTATE event.
func FileSize(f changes.File, last bool) uint64 {
	size := max(f.Size, fileHeaderSize)
	if last {
		return size
	}
	return size + uint64(len(appendRotate(beginEvent(nil), changes.Position{File: f.Number + 1}))) + checksumSize
}

// BaseName is the prefix of log file names.
const BaseName = "binlog"

// FileName returns the name of the log file with the given number.
func FileName(number uint32) string { return fmt.Sprintf("%s.%06d", BaseName, number) }

// FileNumber is the inverse of FileName. ok is false if name is not a log file name.
func FileNumber(name string) (number uint32, ok bool) {
	digits, ok := strings.CutPrefix(name, BaseName+".")
	n, err := strconv.ParseUint(digits, 10, 32)
	return uint32(n), ok && err == nil && FileName(uint32(n)) == name
}

const versionSize = 50 // size of the server version field

// postHeaders holds the post-header length (the fixed-size part of the body) of each event type, starting with type 1.
var postHeaders = []byte{
	0, 13, 0, 8, 0, 0, 0, 0, 4, 0, 4, 0, 0, 0, 99, 0, 4, 26, 8,
	0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 10, 10, 10, 42, 42, 0, 18, 52, 0, 10, 40, 0, 0,
}

// appendFormat appends the body of a FORMAT_DESCRIPTION event:
//
//	binlog version (4) u16 | server version | seconds u32 | header length u8 | post-header lengths | checksum type (1: CRC32)
func (w *Writer) appendFormat(dst []byte, seconds uint32) []byte {
	var version [versionSize]byte
	copy(version[:versionSize-1], w.Version)
	dst = append(append(dst, 4, 0), version[:]...)
	dst = append(binary.LittleEndian.AppendUint32(dst, seconds), headerSize)
	return append(append(dst, postHeaders...), 1)
}

// appendPreviousGTIDs appends the GTID set 1..last, which is empty if last is 0:
//
//	UUID count u64 | UUID | interval count u64 | start u64 | end (exclusive) u64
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
