package infoschema

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/storage/kvclient"
)

// lockedKey is the key of a record or an index entry that is locked or waited for.
type lockedKey struct {
	tablekey.Key
	raw   []byte
	end   []byte // of the range that begins at the key; nil for a single key
	table *schema.Table
	parts []schema.IndexColumn // nil if the key does not consist of column values
}

// newLockedKey returns nil if the key is not that of a table in the schema.
func newLockedKey(tables *schema.Snapshot, key []byte) *lockedKey {
	decoded, err := tablekey.Decode(key)
	if err != nil {
		return nil
	}
	k := &lockedKey{Key: decoded, raw: key, table: tables.ByID(decoded.TableID)}
	if k.table == nil {
		return nil
	}
	for _, ix := range k.table.Keys() {
		if k.Index && ix.ID == k.IndexID && !ix.Clustered && k.table.ArrayOf(ix) < 0 || !k.Index && ix.Clustered {
			k.parts = ix.Columns
		}
	}
	return k
}

// partitionName returns nil if the table has no partitions.
func (k *lockedKey) partitionName() any {
	if k.table.Partitioning != nil {
		for _, p := range k.table.Partitioning.Partitions {
			if p.ID == k.TableID {
				return p.Name
			}
		}
	}
	return nil
}

func (k *lockedKey) indexName() string {
	if k.Index {
		return k.table.KeyName(k.IndexID)
	}
	return "PRIMARY"
}

// hasSortKey reports whether a part of the key is a string that cannot be recovered from its sort key.
func (k *lockedKey) hasSortKey(part schema.IndexColumn) bool {
	ft := k.table.Columns[part.Offset].Type
	if !schema.HasCollation(ft) || isEnumOrSet(ft) {
		return false
	}
	collator, err := value.CollatorByID(ft.Collate)
	return err != nil || collator.CaseInsensitive()
}

func isEnumOrSet(ft *tipb.FieldType) bool { return ft.Tp == column.TypeEnum || ft.Tp == column.TypeSet }

// lockDataBatch is the number of stored values that lockData holds at a time.
const lockDataBatch = 256

// lockData returns LOCK_DATA for each key: its values as literals, separated by commas. Strings of case-insensitive collations come
// from the committed record or index entry. If there is none, their sort keys are shown in hexadecimal.
func lockData(ctx context.Context, client *kvclient.Client, zone *time.Location, keys []*lockedKey) (texts []string, err error) {
	for batch := range slices.Chunk(keys, lockDataBatch) {
		var wanted [][]byte
		for _, k := range batch {
			if k.end == nil && slices.ContainsFunc(k.parts, k.hasSortKey) {
				wanted = append(wanted, k.raw)
			}
		}
		var stored map[string][]byte
		if len(wanted) > 0 {
			ts, err := client.TS(ctx)
			if err == nil {
				stored, err = client.Snapshot(ts).BatchGet(ctx, wanted)
			}
			if err != nil {
				return nil, err
			}
		}
		for _, k := range batch {
			texts = append(texts, k.text(stored[string(k.raw)], zone))
		}
	}
	return texts, nil
}

// DescribeLocks returns the table and the row of each key, with times in UTC. With an error, the result has only the tables.
func DescribeLocks(
	ctx context.Context, client *kvclient.Client, tables *schema.Snapshot, keys [][]byte,
) ([]history.Blocker, error) {
	const rowTextMax = 200
	out := make([]history.Blocker, len(keys))
	var known []*lockedKey
	var into []*history.Blocker
	for i, key := range keys {
		if k := newLockedKey(tables, key); k != nil {
			out[i].DB, out[i].Table = k.table.DB, k.table.Name
			known, into = append(known, k), append(into, &out[i])
		}
	}
	texts, err := lockData(ctx, client, time.UTC, known)
	for i, text := range texts {
		if into[i].Row = history.Clip(text, rowTextMax); known[i].Index {
			into[i].Row += " of key " + known[i].indexName()
		}
	}
	return out, err
}

// text formats the key or range. The stored value of a key may be nil.
func (k *lockedKey) text(stored []byte, zone *time.Location) string {
	if k.end != nil {
		return k.rangeText(k.end, zone)
	}
	if !k.Index && !k.table.CommonHandle {
		if text, ok := k.handleText(k.Rest); ok {
			return text
		}
	}
	literals, err := k.literals(stored, zone)
	if err != nil || len(literals) == 0 {
		return k.positionText(zone)
	}
	return strings.Join(literals, ", ")
}

func (k *lockedKey) literals(stored []byte, zone *time.Location) ([]string, error) {
	values, err := k.decode(stored, zone)
	if err != nil {
		return nil, err
	}
	literals := make([]string, len(values))
	for i, part := range k.parts {
		sortKey := k.hasSortKey(part) && (stored == nil || k.Index && part.Length > 0) // an entry does not restore a prefix
		literals[i] = keyLiteral(datum.FromBuilder(values[i], 0), values[i].Type, sortKey)
	}
	return literals, nil
}

func (k *lockedKey) decode(stored []byte, zone *time.Location) (values []*column.Builder, err error) {
	var columns []row.Column
	for _, part := range k.parts {
		c := k.table.Columns[part.Offset]
		columns, values = append(columns, row.Column{ID: c.ID, Type: c.Type}), append(values, column.NewBuilder(c.Type, 1))
	}
	if !k.Index && stored != nil {
		dec, err := row.NewDecoder(columns, k.table.PrimaryIDs(), zone)
		if err != nil {
			return nil, err
		}
		return values, dec.Decode(k.Rest, stored, values)
	}
	dec, err := row.NewIndexDecoder(columns, nil, zone)
	if err != nil {
		return nil, err
	}
	entry := append(tablekey.IndexPrefix(k.TableID, k.IndexID), k.Rest...) // a handle is encoded like an index key
	return values, dec.Decode(entry, stored, values)
}

func keyLiteral(d datum.Datum, ft *tipb.FieldType, sortKey bool) string {
	if d.IsNull() {
		return "NULL"
	}
	text := d.AppendText(nil, ft)
	switch kind := d.Kind(); {
	case sortKey, ft.Tp == column.TypeBit, kind == datum.Bytes && !schema.HasCollation(ft) && !isEnumOrSet(ft):
		return fmt.Sprintf("0x%X", text)
	case kind == datum.Bytes, kind == datum.Time, kind == datum.Duration, isEnumOrSet(ft):
		return sqlquote.Text(string(text))
	}
	return string(text)
}
