package wire

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// definition holds the fields of a ColumnDefinition41 that clients use.
type definition struct {
	name      string
	collation uint16
	length    uint32
	typ       byte
	flags     uint16
	decimals  byte
	rest      string // COM_FIELD_LIST's default
}

func readDefinition(b []byte) definition {
	c := cursor{b: b}
	for range 4 { // catalog, schema, table, original table
		c.lenencBytes()
	}
	d := definition{name: string(c.lenencBytes())}
	c.lenencBytes()
	c.uint8()
	d.collation, d.length, d.typ, d.flags, d.decimals = c.uint16(), c.uint32(), c.uint8(), c.uint16(), c.uint8()
	c.uint16()
	d.rest = string(c.b)
	return d
}

// The expected definitions are those that MariaDB 10.11 sends for the same columns. Clients decode text by the collation, and
// derive lengths and precisions from the length field.
func TestColumnDefinitions(t *testing.T) {
	text := func(tp, flen, collate int32, charset string) *tipb.FieldType {
		return &tipb.FieldType{Tp: tp, Flen: flen, Decimal: column.UnspecifiedLength, Charset: charset, Collate: collate}
	}
	number := func(tp, flen, decimals int32, flags uint32) *tipb.FieldType {
		return &tipb.FieldType{Tp: tp, Flen: flen, Decimal: decimals, Flag: flags | column.FlagBinary, Charset: "binary", Collate: -63}
	}
	const utf8General, utf8mb4General, utf8mb4Bin, latin1Bin = 33, 45, 46, 47
	for _, c := range []struct {
		name      string
		results   uint16 // the session's collation for results
		ft        *tipb.FieldType
		collation uint16
		length    uint32
		flags     uint16
	}{
		{"varchar", utf8mb4General, text(column.TypeVarchar, 10, -utf8mb4Bin, "utf8mb4"), utf8mb4General, 40, 0},
		{"varchar to a utf8 client", utf8General, text(column.TypeVarchar, 10, -utf8mb4Bin, "utf8mb4"), utf8General, 30, 0},
		{"varchar without conversion", binaryCollation, text(column.TypeVarchar, 10, -utf8mb4Bin, "utf8mb4"), binaryCollation, 10, 0},
		{"varchar of its own collation", 0, text(column.TypeVarchar, 10, -utf8mb4Bin, "utf8mb4"), utf8mb4Bin, 40, 0},
		{"latin1, which holds UTF-8 here", 0, text(column.TypeVarchar, 10, -latin1Bin, "latin1"), utf8mb4General, 40, 0},
		{"text", utf8mb4General, text(column.TypeBlob, 65535, -utf8mb4Bin, "utf8mb4"), utf8mb4General, 262140, 16},
		{"longtext", utf8mb4General, text(column.TypeLongBlob, 1<<31-1, -utf8mb4Bin, "utf8mb4"), utf8mb4General, 1<<32 - 1, 16},
		{"varbinary", utf8mb4General, text(column.TypeVarchar, 5, -63, "binary"), binaryCollation, 5, 128},
		{"int", utf8mb4General, number(column.TypeLong, 11, 0, 0), binaryCollation, 11, 0},
		{"bigint unsigned", utf8mb4General, number(column.TypeLongLong, 20, 0, column.FlagUnsigned), binaryCollation, 20, 32},
		{"decimal(10,2)", utf8mb4General, number(column.TypeDecimal, 10, 2, 0), binaryCollation, 12, 0},
		{"decimal(10,0) unsigned", utf8mb4General, number(column.TypeDecimal, 10, 0, column.FlagUnsigned), binaryCollation, 10, 32},
		{"date", utf8mb4General, number(column.TypeDate, 10, 0, 0), binaryCollation, 10, 128},
	} {
		f := startFake(t)
		f.collation = c.results
		f.results["q"] = fakeResult{cols: []Column{{OrigTable: "t", Name: c.name, Type: c.ft}}}
		client := dialRaw(t, f)
		client.login(0)
		require.Equal(t, []byte{1}, client.command(mysql.ComQuery, []byte("q")))
		d := readDefinition(client.get())
		require.Equal(t, c.name, d.name)
		require.Equal(t, []any{c.collation, c.length, c.flags}, []any{d.collation, d.length, d.flags}, c.name)
	}
}

// COM_FIELD_LIST sends each column's default value after its definition.
func TestFieldListDefaults(t *testing.T) {
	c := dialRaw(t, startFake(t))
	c.login(0)
	require.Equal(t, "\xfb", readDefinition(c.command(mysql.ComFieldList, []byte("t\x00"))).rest)
	require.Equal(t, "\x01x", readDefinition(c.get()).rest)
}

// Time parameters are decoded in every form that clients send: more than 23 hours as days or as hours, and datetimes with a UTC
// offset.
func TestTimeParams(t *testing.T) {
	zone := time.FixedZone("", 2*3600)
	date := func(year uint16, rest ...byte) []byte {
		return append(binary.LittleEndian.AppendUint16(nil, year), rest...)
	}
	for _, c := range []struct {
		typ  byte
		b    []byte
		want string
	}{
		{column.TypeDuration, []byte{0, 0, 0, 0, 0, 100, 59, 58}, "100:59:58"},
		{column.TypeDuration, []byte{1, 4, 0, 0, 0, 4, 59, 58}, "-100:59:58"},
		{column.TypeDuration, []byte{0, 34, 0, 0, 0, 22, 59, 59, 64, 66, 15, 0}, "838:59:59.000000"},
		{column.TypeDuration, []byte{0, 0xff, 0xff, 0xff, 0xff, 255, 1, 1}, "838:59:59"},
		{column.TypeDatetime, date(2024, 2, 29, 23, 30, 1, 0, 0, 0, 0, 0, 0), "2024-03-01 01:30:01"},
		{column.TypeDatetime, date(2024, 2, 29, 23, 30, 1, 1, 0, 0, 0, 0x4a, 0x01), "2024-02-29 20:00:01.000001"}, // +05:30
		{column.TypeDatetime, date(2024, 2, 29, 23, 30, 1), "2024-02-29 23:30:01"},
	} {
		in := cursor{b: append([]byte{byte(len(c.b))}, c.b...)}
		p := in.param(c.typ, false, zone)
		require.NoError(t, in.err(), c.want)
		require.Equal(t, c.want, string(p.Value.AppendText(nil, p.Type)))
	}
	for _, b := range [][]byte{{0, 0, 0, 0, 0, 1, 60, 0}, {0, 0, 0, 0, 0, 1, 0, 60}, {0, 0}} {
		in := cursor{b: append([]byte{byte(len(b))}, b...)}
		in.param(column.TypeDuration, false, zone)
		require.ErrorIs(t, in.err(), errMalformed)
	}
}

// A parameter with an offset keeps its instant in the hour that repeats when clocks are set back.
func TestTimeParamInRepeatedHour(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	require.NoError(t, err)
	for offset, second := range map[byte]bool{120: false, 60: true} {
		in := cursor{b: []byte{offsetLength, 0xe9, 0x07, 10, 26, 2, 10, 0, 0, 0, 0, 0, offset, 0}} // 2025-10-26 02:10:00
		require.Equal(t, second, in.timeParam(column.TypeTimestamp, berlin).Value.ComesAgain(), offset)
	}
}
