package schema

import (
	"encoding/json"
	"fmt"
	"reflect"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
)

// sampleTable returns a table with ten columns and two indexes in the database d.
func sampleTable(id int64) *Table {
	t := &Table{ID: id, DBID: 1, DB: "d", Name: fmt.Sprint("t", id), Charset: "utf8mb4", Collate: "utf8mb4_bin", IntHandle: -1}
	for i := range 10 {
		t.Columns = append(t.Columns, &Column{
			ID: int64(i + 1), Name: fmt.Sprint("column", i), Offset: i,
			Type: &tipb.FieldType{Tp: 15, Flen: int32(20 + i), Collate: -46, Charset: "utf8mb4"},
		})
	}
	for i := range 2 {
		parts := []IndexColumn{{Offset: i, Length: -1}}
		t.Indexes = append(t.Indexes, &Index{ID: int64(i + 1), Name: fmt.Sprint("i", i), Columns: parts})
	}
	return t
}

func recordOf(t testing.TB, table *Table) []byte {
	b, err := json.Marshal(TableRecord{table})
	require.NoError(t, err)
	return b
}

// fillValue gives every stored field below v a value other than zero.
func fillValue(v reflect.Value) {
	switch {
	case v.CanInt():
		v.SetInt(-7)
	case v.CanUint():
		v.SetUint(7)
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString("a\"<\\é\n")
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillValue(v.Elem())
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fillValue(v.Index(0))
	default:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() && f.Tag.Get("json") != "-" {
				fillValue(v.Field(i))
			}
		}
	}
}

func fullTable() *Table {
	t := new(Table)
	fillValue(reflect.ValueOf(t).Elem())
	return t
}

// The single-pass decoder covers all fields of a table, in both formats of a record.
func TestCanonicalRecordsAreDecodedInOnePass(t *testing.T) {
	for _, table := range []*Table{sampleTable(100), fullTable(), {Columns: []*Column{}}} {
		require.Equal(t, table, decodeCanonical(recordOf(t, table)))
	}
}

// Whatever the single-pass decoder accepts, encoding/json decodes to the same table.
func FuzzTableRecord(f *testing.F) {
	f.Add(recordOf(f, fullTable()))
	for _, text := range []string{
		`{"id":1}`, `{"id":01}`, `{"id":-0}`, `{"id":-}`, `{"id":1.5}`, `{"id":1e2}`, `{"id":9223372036854775808}`, `{"id":1,}`,
		`{"id":1} x`, `{"id":1,"id":2}`, `{"ID":1}`, `{"auto_inc_start":-0}`, `{"name":"\x"}`, "{\"name\":\"\xff\"}", `{"name":"a`,
		`{"columns":[null,]}`, `{"columns":[{"type":{"tp":2147483648}}]}`, `{"columns":[{"orig_default":"!"}]}`,
		`{"columns":[{"default":"a","default_bytes":"/w=="}]}`, `{"id":"1","needs":["later"],"table":{"id":1}}`,
		`{"id":"1","needs":null,"table":{"id":1}}`, `{"id":"1","needs":["later"],"table":null}`, `null`, `{}`, ``,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var want TableRecord
		err := want.unmarshalAny(b)
		if got := decodeCanonical(b); got != nil {
			require.NoError(t, err)
			require.Equal(t, want.Table, got)
		}
	})
}

func BenchmarkDecodeRecord(b *testing.B) {
	record := recordOf(b, sampleTable(100))
	for name, decode := range map[string]func(*TableRecord, []byte) error{
		"canonical": (*TableRecord).UnmarshalJSON, "encoding-json": (*TableRecord).unmarshalAny,
	} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(record)))
			for b.Loop() {
				if err := decode(new(TableRecord), record); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
