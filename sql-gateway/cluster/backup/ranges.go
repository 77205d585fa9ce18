package backup

import (
	"bytes"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// keyspaceMode is the first byte of transactional keys under API version 2. The three-byte keyspace ID follows it.
const keyspaceMode = 'x'

// keyspacePrefixLen is the length of the mode and the keyspace ID.
const keyspacePrefixLen = 4

// txnRanges returns the transactional key ranges of a backup in key order: those of SQL and those of TiKV clients.
func txnRanges(api kvrpcpb.APIVersion) []kvclient.KeyRange {
	others := []kvclient.KeyRange{{End: []byte("m")}, {Start: []byte("n"), End: []byte("t")}, {Start: []byte("u")}}
	if api == kvrpcpb.APIVersion_V2 {
		others = []kvclient.KeyRange{{Start: []byte{keyspaceMode}, End: []byte{keyspaceMode + 1}}}
	}
	all := append(others, catalog.BackupRanges()...)
	slices.SortFunc(all, func(a, b kvclient.KeyRange) int { return bytes.Compare(a.Start, b.Start) })
	return all
}

// isClientKey reports whether a transactional key belongs to a TiKV client rather than to SQL.
func isClientKey(key []byte) bool { return key[0] != 'm' && key[0] != 't' }
