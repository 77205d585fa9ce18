package changes

import (
	"slices"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/kvclient"
)

// The log is stored in the cluster's meta key space, under m_y:
//
//	m_yc               checkpoint as JSON
//	m_yd               the latest schema change, SchemaChange as JSON
//	m_yf number        File as JSON
//	m_ys first, chunk  segment, see segment.go
//	m_yu start_ts      only deleted: the transaction is not logged, see unlogged.go
//
// number, first, chunk and start_ts are memcomparable int64s (i64cmp). first is the sequence number of the segment's first
// transaction. Chunks above 0 hold the remainder of a large transaction.
var (
	checkpointKey   = []byte("m_yc")
	schemaChangeKey = []byte("m_yd")
)

const (
	filePrefix     = "m_yf"
	segmentPrefix  = "m_ys"
	unloggedPrefix = "m_yu"
)

// Keys returns the key range of the log. Backups exclude it, because the log belongs to the cluster and not to its data.
func Keys() kvclient.KeyRange {
	prefix := slices.Clone(checkpointKey[:len(checkpointKey)-1])
	return kvclient.KeyRange{Start: prefix, End: tablekey.PrefixNext(prefix)}
}

func fileKey(number uint32) []byte { return memcmp.AppendInt64([]byte(filePrefix), int64(number)) }

var unloggedMarkers = kvclient.KeyRange{Start: []byte(unloggedPrefix), End: tablekey.PrefixNext([]byte(unloggedPrefix))}

func unloggedMarker(startTS uint64) []byte {
	return memcmp.AppendInt64([]byte(unloggedPrefix), int64(startTS))
}

func segmentKey(first uint64, chunk int) []byte {
	return memcmp.AppendInt64(memcmp.AppendInt64([]byte(segmentPrefix), int64(first)), int64(chunk))
}

// prefixRange returns the range of the keys in which prefix is followed by a non-negative number.
func prefixRange(prefix string) kvclient.KeyRange {
	return kvclient.KeyRange{Start: []byte(prefix + "\x80"), End: []byte(prefix + "\x81")}
}
