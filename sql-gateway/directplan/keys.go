package directplan

import (
	"context"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// keySource is a range of the user's own keys, which a plan reads as a table with the columns key and value.
type keySource struct {
	start, end             []byte
	raw                    bool
	keyspace               string
	keyIsText, valueIsText bool
}

// The name and ID under which the planner knows a keySource.
const (
	pairsDB, pairsTable = "kv", "pairs"
	pairsTableID        = 1
)

func parseKeySource(text []byte) (*keySource, error) {
	s := new(keySource)
	var prefix, start, end *keyText
	keyType, valueType := "text", "text"
	const key, types = `a key as a string, or as "hex:..."`, `"text" or "bytes"`
	err := decodeObject(text, "from.", map[string]member{
		"prefix": {&prefix, key}, "start": {&start, key}, "end": {&end, key},
		"raw": {&s.raw, "true or false"}, "keyspace": {&s.keyspace, "the name of a keyspace"},
		"key": {&keyType, types}, "value": {&valueType, types},
	})
	s.start, s.end, s.keyIsText, s.valueIsText = start.bytes(), end.bytes(), keyType == "text", valueType == "text"
	switch {
	case err != nil:
		return nil, err
	case !s.keyIsText && keyType != "bytes":
		return nil, errorf("from.key", "want %s", types)
	case !s.valueIsText && valueType != "bytes":
		return nil, errorf("from.value", "want %s", types)
	case (prefix == nil) == (start == nil && end == nil):
		return nil, errorf("from", "want either prefix, or start and end")
	case prefix != nil:
		s.start, s.end = prefix.bytes(), tablekey.PrefixNext(prefix.bytes())
	case len(s.end) > 0 && string(s.end) <= string(s.start):
		return nil, errorf("from.end", "want a key after start")
	}
	return s, nil
}

// keyText is a key in a plan.
type keyText []byte

// UnmarshalText implements encoding.TextUnmarshaler.
func (k *keyText) UnmarshalText(text []byte) (err error) {
	if digits, ok := strings.CutPrefix(string(text), "hex:"); ok {
		*k, err = hex.DecodeString(digits)
		return err
	}
	*k = slices.Clone(text)
	return nil
}

func (k *keyText) bytes() []byte {
	if k == nil {
		return nil
	}
	return *k
}

// table describes the pairs to the planner.
func (s *keySource) table() *schema.Table {
	keyID := int64(dag.ColumnKey)
	if s.keyspace != "" {
		keyID = dag.ColumnKeyInKeyspace
	}
	return &schema.Table{ID: pairsTableID, DB: pairsDB, Name: pairsTable, IntHandle: -1, Columns: []*schema.Column{
		{ID: keyID, Name: "key", Type: pairType(s.keyIsText)},
		{ID: dag.ColumnValue, Name: "value", Offset: 1, Type: pairType(s.valueIsText)},
	}}
}

// pairType is a string type that compares byte by byte, as keys are ordered.
func pairType(isText bool) *tipb.FieldType {
	const utf8mb4Bin0900, binary = 309, 63
	ft := &tipb.FieldType{Tp: column.TypeLongBlob, Flen: 1<<31 - 1, Flag: column.FlagNotNull}
	ft.Charset, ft.Collate = "utf8mb4", -utf8mb4Bin0900
	if !isText {
		ft.Flag, ft.Charset, ft.Collate = ft.Flag|column.FlagBinary, "binary", -binary
	}
	return ft
}

// storedRange returns the source's keys as the stores have them.
func (s *keySource) storedRange(ctx context.Context, client *kvclient.Client) (dagjson.Range, error) {
	if s.keyspace == "" {
		return dagjson.Range{Start: s.start, End: s.end}, nil
	}
	id, err := client.Keyspace(ctx, s.keyspace)
	if err != nil {
		return dagjson.Range{}, &Error{"from.keyspace", err}
	}
	prefix := []byte{'x', byte(id >> 16), byte(id >> 8), byte(id)}
	if s.raw {
		prefix[0] = 'r'
	}
	r := dagjson.Range{Start: slices.Concat(prefix, s.start), End: slices.Concat(prefix, s.end)}
	if len(s.end) == 0 {
		r.End = tablekey.PrefixNext(prefix)
	}
	return r, nil
}

// retarget turns a request for the rows of s.table into one for the pairs in r.
func (s *keySource) retarget(doc *dagjson.Document, r dagjson.Range) {
	for _, c := range doc.DAG.Executors[0].TblScan.Columns {
		if c.PkHandle { // the planner scans the row ID if it needs no column, as for COUNT(*)
			c.ColumnId, c.PkHandle = dag.ColumnValueLength, false
		}
	}
	doc.Table, doc.Ranges, doc.Raw, doc.Keyspaces = "", []dagjson.Range{r}, s.raw, s.keyspace != ""
}
