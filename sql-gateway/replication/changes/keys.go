package changes

import (
	"slices"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/kvclient"
)

// The log lies in the cluster's meta key space, under m_y:
//
//	m_yc               checkpoint as JSON
//	m_yd               the last change of the schema, SchemaChange as JSON
//	m_yf number        File as JSON
//	m_ys first, chunk  segment, see segment.go
//
// where number, first and chunk are i64cmp. first is the sequence number of the segment's first transaction; chunks above 0 have the rest of a large one.
var (
	checkpointKey   = []byte("m_yc")
	schemaChangeKey = []byte("m_yd")
)

const (
	filePrefix    = "m_yf"
	segmentPrefix = "m_ys"
)

// Keys are those of the log. They belong to a cluster, not to its data: backups leave them out.
func Keys() kvclient.KeyRange {
	prefix := slices.Clone(checkpointKey[:len(checkpointKey)-1])
	return kvclient.KeyRange{Start: prefix, End: tablekey.PrefixNext(prefix)}
}

func fileKey(number uint32) []byte { return memcmp.AppendInt64([]byte(filePrefix), int64(number)) }

func segmentKey(first uint64, chunk int) []byte {
	return memcmp.AppendInt64(memcmp.AppendInt64([]byte(segmentPrefix), int64(first)), int64(chunk))
}

// prefixRange has the keys behind a prefix whose numbers are positive.
func prefixRange(prefix string) kvclient.KeyRange {
	return kvclient.KeyRange{Start: []byte(prefix + "\x80"), End: []byte(prefix + "\x81")}
}
