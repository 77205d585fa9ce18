package binlog

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Description is a row of SHOW BINLOG EVENTS.
type Description struct {
	File       string
	Start, End uint64
	Type       string
	Server     uint32
	Info       string
}

// errStopDescribe stops the dump that Describe runs.
var errStopDescribe = errors.New("enough events")

// Describe calls each for the events of a file, starting at offset, until each returns false. An empty file name selects the first
// file.
func Describe(
	ctx context.Context, log changes.Log, source Source, file string, offset uint64, each func(Description) (more bool),
) error {
	d := describer{Source: source, each: each, file: file}
	err := Serve(ctx, log, source, &Request{File: file, Offset: max(offset, magicSize), NonBlocking: true, Checksum: true}, &d)
	if errors.Is(err, errStopDescribe) {
		return nil
	}
	return err
}

// describer is a Sink that describes the events of one file.
type describer struct {
	Source
	file string
	each func(Description) bool
}

// Flush implements Sink.
func (*describer) Flush() error { return nil }

// Send implements Sink.
func (d *describer) Send(b []byte) error {
	typ, flags := b[4], binary.LittleEndian.Uint16(b[17:])
	body := b[headerSize : len(b)-checksumSize]
	end := uint64(binary.LittleEndian.Uint32(b[13:]))
	switch {
	case flags&flagArtificial != 0:
		d.file = string(body[8:])
		return nil
	case end == 0: // a format description repeated for a dump that starts inside the file
		return nil
	}
	name, info := d.describe(typ, body)
	out := Description{File: d.file, Start: end - uint64(len(b)), End: end, Type: name, Server: d.Server, Info: info}
	if !d.each(out) || typ == eventRotate {
		return errStopDescribe
	}
	return nil
}

// describe returns the Event_type and Info columns of an event.
func (d *describer) describe(typ byte, body []byte) (name, info string) {
	switch typ {
	case eventFormatDescription:
		return "Format_desc", "Server ver: " + d.Version + ", Binlog ver: 4"
	case eventPreviousGTIDs:
		if len(body) < 48 {
			return "Previous_gtids", ""
		}
		return "Previous_gtids", GTIDs(d.UUID, 1, binary.LittleEndian.Uint64(body[40:])-1)
	case eventIgnorable:
		return "Ignorable", ""
	case eventGTID:
		seq := binary.LittleEndian.Uint64(body[17:])
		return "Gtid", "SET @@SESSION.GTID_NEXT= '" + GTIDs(d.UUID, seq, seq) + "'"
	case eventQuery:
		return "Query", describeQuery(body)
	case eventTableMap:
		db, rest := body[9:9+body[8]], body[10+body[8]:]
		return "Table_map", fmt.Sprintf("table_id: %d (%s.%s)", tableIDOf(body), db, rest[1:1+rest[0]])
	case eventXID:
		return "Xid", fmt.Sprintf("COMMIT /* xid=%d */", binary.LittleEndian.Uint64(body))
	case eventRotate:
		return "Rotate", fmt.Sprintf("%s;pos=%d", body[8:], binary.LittleEndian.Uint64(body))
	}
	name = map[byte]string{eventWriteRows: "Write_rows", eventUpdateRows: "Update_rows", eventDeleteRows: "Delete_rows"}[typ]
	info = fmt.Sprintf("table_id: %d", tableIDOf(body))
	if body[flagsOffset]&rowsEndStatement != 0 {
		info += " flags: STMT_END_F"
	}
	return name, info
}

func tableIDOf(body []byte) uint64 { return binary.LittleEndian.Uint64(body) & (1<<48 - 1) }

func describeQuery(body []byte) string {
	db := int(body[8])
	at := 13 + int(binary.LittleEndian.Uint16(body[11:]))
	text := string(body[at+db+1:])
	if db == 0 {
		return text
	}
	return "use " + sqlquote.Identifier(string(body[at:at+db])) + "; " + text
}
