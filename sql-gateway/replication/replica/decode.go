package replica

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	binlog "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/klauspost/compress/zstd"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// decoder decodes the raw events of a source. It unpacks compressed transactions one event at a time. go-mysql would hold all their
// events in memory, and decode them without the parser's settings.
type decoder struct {
	read func(context.Context) (*replication.BinlogEvent, error)
	// outer parses the events of the log, and inner those within a compressed transaction, which have no checksums.
	outer, inner *replication.BinlogParser
	// payload is the rest of the compressed transaction that ends at payloadEnd, or nil.
	payload    io.Reader
	payloadEnd uint32
	zstd       *zstd.Decoder
	// kind is the type of the event being parsed. badRows is set if it has rows that cannot be decoded.
	kind    replication.EventType
	badRows bool
}

// undecodedRows is a row event with values that cannot be decoded. That is an error only if its table is replicated.
type undecodedRows struct{ *replication.RowsEvent }

func newDecoder(flavor string, read func(context.Context) (*replication.BinlogEvent, error)) *decoder {
	d := &decoder{read: read, outer: replication.NewBinlogParser(), inner: replication.NewBinlogParser()}
	for _, p := range []*replication.BinlogParser{d.outer, d.inner} {
		p.SetFlavor(flavor)
		p.SetTimestampStringLocation(time.UTC)
		p.SetUseDecimal(true)
		p.SetRowsEventDecodeFunc(d.decodeRows)
	}
	return d
}

// next returns the next event. An event of a compressed transaction has the end position of that transaction.
func (d *decoder) next(ctx context.Context) (*replication.BinlogEvent, error) {
	for {
		if d.payload != nil {
			e, err := d.nextInPayload()
			if e != nil || err != nil {
				return e, describeDecodeError(err, d.payloadEnd)
			}
		}
		raw, err := d.read(ctx)
		if err != nil {
			return nil, err
		}
		e, err := d.decode(raw)
		if e != nil || err != nil {
			return e, describeDecodeError(err, raw.Header.LogPos)
		}
	}
}

func describeDecodeError(err error, pos uint32) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*replication.EventError](err); ok {
		err = fmt.Errorf("%s: %s", e.Header.EventType, e.Err) // without the event's data
	}
	return sqlerr.Newf(mysql.ErrSlaveRelayLogReadFailure,
		"Cannot decode the event of the source that ends at position %d: %v", pos, err)
}

// Lengths of the fixed fields of a QUERY event, and of those that an EXECUTE_LOAD_QUERY event has after them.
const queryFields, loadFields = 13, 13

// decode decodes an event of the log. It returns nil for a compressed transaction, whose events are then read from payload.
func (d *decoder) decode(raw *replication.BinlogEvent) (*replication.BinlogEvent, error) {
	var body []byte
	if generic, ok := raw.Event.(*replication.GenericEvent); ok {
		body = generic.Data
	}
	switch raw.Header.EventType {
	case replication.TRANSACTION_PAYLOAD_EVENT:
		d.payloadEnd = raw.Header.LogPos
		return nil, d.openPayload(body)
	case replication.EXECUTE_LOAD_QUERY_EVENT: // LOAD DATA in statement format
		if len(body) < queryFields+loadFields {
			return nil, io.ErrUnexpectedEOF
		}
		query := new(replication.QueryEvent)
		err := query.Decode(slices.Concat(body[:queryFields], body[queryFields+loadFields:]))
		return &replication.BinlogEvent{Header: raw.Header, Event: query}, err
	case replication.FORMAT_DESCRIPTION_EVENT:
		e, err := d.inner.Parse(raw.RawData)
		if err != nil {
			return nil, err
		}
		e.Event.(*replication.FormatDescriptionEvent).ChecksumAlgorithm = replication.BINLOG_CHECKSUM_ALG_OFF // inner retains it
	}
	return d.parse(d.outer, raw.RawData, raw.Header.LogPos)
}

// Offsets in the header of an event.
const eventTypeOffset, eventSizeOffset = 4, 9

func (d *decoder) parse(p *replication.BinlogParser, raw []byte, end uint32) (*replication.BinlogEvent, error) {
	d.kind, d.badRows = replication.EventType(raw[eventTypeOffset]), false
	e, err := p.Parse(raw)
	if err != nil {
		return nil, err
	}
	e.Header.LogPos = end
	if rows, ok := e.Event.(*replication.RowsEvent); ok && d.badRows {
		e.Event = undecodedRows{rows}
	}
	return e, nil
}

// decodeRows decodes a row event. JSON values stay in MySQL's binary format: they are read as BLOBs, which have the same framing.
func (d *decoder) decodeRows(e *replication.RowsEvent, data []byte) error {
	pos, err := e.DecodeHeader(data)
	if err != nil {
		return err
	}
	table := e.Table
	if table.JsonColumnCount() > 0 && d.kind != replication.PARTIAL_UPDATE_ROWS_EVENT {
		blobs := *table
		blobs.ColumnType = bytes.ReplaceAll(table.ColumnType, []byte{binlog.MYSQL_TYPE_JSON}, []byte{binlog.MYSQL_TYPE_BLOB})
		e.Table = &blobs
	}
	d.badRows = e.DecodeData(pos, data) != nil
	e.Table = table
	return nil
}

// openPayload starts reading a compressed transaction. Its header is a list of fields, each with a type, a length and a value.
func (d *decoder) openPayload(body []byte) (err error) {
	compression := uint64(replication.ZSTD)
	for len(body) > 0 && body[0] != replication.OTW_PAYLOAD_HEADER_END_MARK {
		if len(body) < 2 || len(body) < 2+int(body[1]) {
			return io.ErrUnexpectedEOF
		}
		end := 2 + int(body[1])
		if body[0] == replication.OTW_PAYLOAD_COMPRESSION_TYPE_FIELD {
			compression, _, _ = binlog.LengthEncodedInt(body[2:end])
		}
		body = body[end:]
	}
	if len(body) == 0 {
		return io.ErrUnexpectedEOF
	}
	d.payload = bytes.NewReader(body[1:])
	if compression == replication.NONE {
		return nil
	}
	if compression != replication.ZSTD {
		return fmt.Errorf("unknown compression type %d", compression)
	}
	if d.zstd == nil { // without concurrency it starts no goroutines, and need not be closed
		if d.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1)); err != nil {
			return err
		}
	}
	err = d.zstd.Reset(d.payload)
	d.payload = d.zstd
	return err
}

// nextInPayload returns the next event of the compressed transaction, or nil at its end.
func (d *decoder) nextInPayload() (*replication.BinlogEvent, error) {
	var header [replication.EventHeaderSize]byte
	if _, err := io.ReadFull(d.payload, header[:]); errors.Is(err, io.EOF) {
		d.payload = nil
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	raw := make([]byte, max(binary.LittleEndian.Uint32(header[eventSizeOffset:]), replication.EventHeaderSize))
	if _, err := io.ReadFull(d.payload, raw[copy(raw, header[:]):]); err != nil {
		return nil, err
	}
	return d.parse(d.inner, raw, d.payloadEnd)
}
