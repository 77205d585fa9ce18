package backfill

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"

	"github.com/pingcap/kvproto/pkg/metapb"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// The service has one method. A call is a stream with one request and one reply, both a channel.Frame.
//
// The stream of opOpen stays open, and the worker lives as long as it does. To end the worker, the gateway closes its side, and
// waits until the store has stopped all calls, removed the temporary files and ended the stream.
//
// Both ends must run the same release: another one may read a table's definition differently, or compute other keys from it. Each
// end therefore takes part only while the cluster version is that of its own release.
const (
	service = "scree.Backfill"
	method  = "Run"
)

var streamDesc = grpc.StreamDesc{StreamName: method, ServerStreams: true, ClientStreams: true}

// The operations of requests.
const (
	opOpen       = "open"        // start a worker for Conversion; reply with Slots
	opEncode     = "encode"      // encode the rows in Ranges and send their keys along Routes; reply with Rows and Counts
	opSort       = "sort"        // sort the entries in the payload; stores send it to each other
	opIngest     = "ingest"      // ingest the sorted keys of Kind at TS; reply with Duplicate if there is one
	opDigestRows = "digest rows" // reply with the Digests of the keys for the rows in Ranges as of TS
	opDigestKeys = "digest keys" // reply with the Digests of the keys in Ranges as of TS
)

type request struct {
	Op string `json:"op"`
	// Worker is a random name that the workers of one attempt share.
	Worker     string              `json:"worker"`
	Conversion *conversion         `json:"conversion,omitempty"`
	Ranges     []kvclient.KeyRange `json:"ranges,omitempty"`
	Routes     []route             `json:"routes,omitempty"` // by kind
	Kind       int                 `json:"kind,omitempty"`
	TS         uint64              `json:"ts,omitempty"`
}

type reply struct {
	Slots   int             `json:"slots,omitempty"`
	Rows    int64           `json:"rows,omitempty"`
	Counts  map[int64]int64 `json:"counts,omitempty"`
	Digests digests         `json:"digests,omitempty"`
	// Duplicate is the message of error 1062. It need not be UTF-8.
	Duplicate []byte `json:"duplicate,omitempty"`
}

// route divides the keys of one kind among stores. Owners[i] sorts those from Bounds[i-1] up to Bounds[i].
type route struct {
	Bounds [][]byte `json:"bounds"`
	Owners []uint64 `json:"owners"`
}

// Stores is how a process reaches the stores that take part in DDL jobs.
type Stores struct {
	Cluster *backuptask.Cluster
	Logger  *slog.Logger
	// UseLocal makes the stores work even if all of them are in this process.
	UseLocal bool
}

// connect returns connections to the stores that are up, by ID. It does not wait for them.
func (s *Stores) connect(ctx context.Context) (map[uint64]grpc.ClientConnInterface, error) {
	metas, err := s.Cluster.PD.Stores(ctx)
	if err != nil {
		return nil, err
	}
	conns := make(map[uint64]grpc.ClientConnInterface)
	for _, meta := range metas {
		if meta.State != metapb.StoreState_Up {
			continue
		}
		if conns[meta.Id], err = s.Cluster.Conns.Conn(meta.Address); err != nil {
			return nil, err
		}
	}
	return conns, nil
}

// startCall sends a request and waits for its reply. The stream stays open until ctx ends.
func startCall(ctx context.Context, conn grpc.ClientConnInterface, r request, payload []byte) (grpc.ClientStream, reply, error) {
	stream, err := conn.NewStream(ctx, &streamDesc, "/"+service+"/"+method)
	if err != nil {
		return nil, reply{}, err
	}
	// After io.EOF, receiving returns the actual error.
	if err := channel.SendFrame(stream, r, payload); err != nil && !errors.Is(err, io.EOF) {
		return nil, reply{}, err
	}
	f, err := channel.ReceiveFrame[reply](stream)
	return stream, f.Header, err
}

func call(ctx context.Context, conn grpc.ClientConnInterface, r request, payload []byte) (reply, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	_, answer, err := startCall(ctx, conn, r, payload)
	return answer, err
}

// appendEntry appends an entry to the payload of opSort:
//
//	uvarint kind << 1 | unique, uvarint length of key, uvarint length of value, key, value
func appendEntry(dst []byte, kind int, x dml.Entry) []byte {
	tag := uint64(kind) << 1
	if x.Unique {
		tag |= 1
	}
	dst = binary.AppendUvarint(dst, tag)
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(len(x.Key))), uint64(len(x.Value)))
	return append(append(dst, x.Key...), x.Value...)
}

var errCorruptEntries = errors.New("corrupt entries in a backfill request")

// eachEntry calls visit for the entries in the payload of opSort, whose kinds must be below kinds.
func eachEntry(payload []byte, kinds int, visit func(kind int, x dml.Entry) error) error {
	for len(payload) > 0 {
		var header [3]uint64
		for i := range header {
			v, n := binary.Uvarint(payload)
			if n <= 0 {
				return errCorruptEntries
			}
			header[i], payload = v, payload[n:]
		}
		tag, key, val := header[0], header[1], header[2]
		if size := uint64(len(payload)); tag>>1 >= uint64(kinds) || key > size || val > size-key {
			return errCorruptEntries
		}
		if err := visit(int(tag>>1), dml.Entry{Key: payload[:key], Value: payload[key : key+val], Unique: tag&1 != 0}); err != nil {
			return err
		}
		payload = payload[key+val:]
	}
	return nil
}
