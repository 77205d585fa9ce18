package backup

import (
	"bytes"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// keyspaceMode begins the transactional keys of keyspaces, before the three bytes of their number.
const keyspaceMode = 'x'

// rangesOf are the transactional keys that a backup has, in order: those of SQL, and what TiKV clients have beside them.
func rangesOf(api kvrpcpb.APIVersion) []kvclient.KeyRange {
	others := []kvclient.KeyRange{{End: []byte("m")}, {Start: []byte("n"), End: []byte("t")}, {Start: []byte("u")}}
	if api == kvrpcpb.APIVersion_V2 {
		others = []kvclient.KeyRange{{Start: []byte{keyspaceMode}, End: []byte{keyspaceMode + 1}}}
	}
	all := append(others, catalog.BackupRanges()...)
	slices.SortFunc(all, func(a, b kvclient.KeyRange) int { return bytes.Compare(a.Start, b.Start) })
	return all
}

// isOther reports whether a key is one of a TiKV client.
func isOther(key []byte) bool { return key[0] != 'm' && key[0] != 't' }
