//go:build ignore

// Counts the rows of a table whose column 2 is greater than a constant, by asking the store of each region. It uses only gRPC and
// the protobuf messages:
//
//	go run count.go 127.0.0.1:2379 TABLE-ID 15
package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"log"
	"os"
	"strconv"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"github.com/pingcap/tipb/go-tipb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: main PD-ADDRESS TABLE-ID CONSTANT")
	}
	table, err1 := strconv.ParseInt(os.Args[2], 10, 64)
	constant, err2 := strconv.ParseInt(os.Args[3], 10, 64)
	if err1 != nil || err2 != nil {
		log.Fatal("TABLE-ID and CONSTANT are integers")
	}
	count, err := countGreater(context.Background(), os.Args[1], table, constant)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(count)
}

// countGreater pushes SELECT COUNT(*) FROM table WHERE column2 > constant and adds up what the regions answer.
func countGreater(ctx context.Context, pdAddr string, table, constant int64) (total int64, err error) {
	conn, err := dial(pdAddr)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	pd := pdpb.NewPDClient(conn)
	members, err := pd.GetMembers(ctx, &pdpb.GetMembersRequest{})
	if err != nil {
		return 0, err
	}
	header := &pdpb.RequestHeader{ClusterId: members.Header.ClusterId}
	ts, err := timestamp(ctx, pd, header)
	if err != nil {
		return 0, err
	}
	dag, err := plan(table, constant).Marshal()
	if err != nil {
		return 0, err
	}
	start := append(binary.BigEndian.AppendUint64([]byte("t"), uint64(table)^1<<63), "_r"...) // all records of the table
	end := append(bytes.Clone(start[:len(start)-1]), 's')
	for key := start; ; {
		found, err := pd.GetRegion(ctx, &pdpb.GetRegionRequest{Header: header, RegionKey: encodeKey(key)})
		if err != nil {
			return 0, err
		}
		stop := end // of this region's part
		last := len(found.Region.EndKey) == 0 || bytes.Compare(found.Region.EndKey, encodeKey(end)) >= 0
		if !last {
			stop = decodeKey(found.Region.EndKey)
		}
		n, err := ask(ctx, pd, header, found, &coprocessor.Request{
			Tp: 103, Data: dag, StartTs: ts, Ranges: []*coprocessor.KeyRange{{Start: key, End: stop}},
		})
		if err != nil {
			return 0, err
		}
		if total += n; last {
			return total, nil
		}
		key = stop
	}
}

// plan is the DAG: scan, filter, aggregate.
func plan(table, constant int64) *tipb.DAGRequest {
	bigint := &tipb.FieldType{Tp: 8, Flen: 20, Collate: 63}
	return &tipb.DAGRequest{
		Executors: []*tipb.Executor{
			{Tp: tipb.ExecType_TypeTableScan, TblScan: &tipb.TableScan{
				TableId: table, Columns: []*tipb.ColumnInfo{{ColumnId: 2, Tp: 8, ColumnLen: 20}},
			}},
			{Tp: tipb.ExecType_TypeSelection, Selection: &tipb.Selection{Conditions: []*tipb.Expr{{
				Tp: tipb.ExprType_ScalarFunc, Sig: tipb.ScalarFuncSig_GTInt, FieldType: bigint, Children: []*tipb.Expr{
					{Tp: tipb.ExprType_ColumnRef, Val: encodeInt(0), FieldType: bigint},
					{Tp: tipb.ExprType_Int64, Val: encodeInt(constant), FieldType: bigint},
				},
			}}}},
			{Tp: tipb.ExecType_TypeAggregation, Aggregation: &tipb.Aggregation{AggFunc: []*tipb.Expr{{
				Tp: tipb.ExprType_Count, FieldType: bigint,
				Children: []*tipb.Expr{{Tp: tipb.ExprType_Int64, Val: encodeInt(1), FieldType: bigint}},
			}}}},
		},
		OutputOffsets: []uint32{0},
		EncodeType:    tipb.EncodeType_TypeDefault,
	}
}

// ask sends a request to the leader of a region and reads the one count that comes back.
func ask(
	ctx context.Context, pd pdpb.PDClient, header *pdpb.RequestHeader, at *pdpb.GetRegionResponse, req *coprocessor.Request,
) (int64, error) {
	store, err := pd.GetStore(ctx, &pdpb.GetStoreRequest{Header: header, StoreId: at.Leader.GetStoreId()})
	if err != nil {
		return 0, err
	}
	conn, err := dial(store.Store.GetAddress())
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	req.Context = &kvrpcpb.Context{RegionId: at.Region.Id, RegionEpoch: at.Region.RegionEpoch, Peer: at.Leader}
	resp, err := tikvpb.NewTikvClient(conn).Coprocessor(ctx, req)
	switch {
	case err != nil:
		return 0, err
	case resp.RegionError != nil: // the region has split or moved: find it again, and repeat
		return 0, fmt.Errorf("region error: %s", resp.RegionError)
	case resp.Locked != nil: // a transaction is in the way: wait or resolve it, and repeat
		return 0, fmt.Errorf("locked: %s", resp.Locked)
	case resp.OtherError != "":
		return 0, fmt.Errorf("store: %s", resp.OtherError)
	}
	var answer tipb.SelectResponse
	if err := answer.Unmarshal(resp.Data); err != nil {
		return 0, err
	}
	if answer.Error != nil {
		return 0, fmt.Errorf("evaluation: %s", answer.Error)
	}
	// One row of one datum: a flag byte, and a big-endian integer with its sign bit turned.
	return int64(binary.BigEndian.Uint64(answer.Chunks[0].RowsData[1:]) ^ 1<<63), nil
}

func dial(addr string) (*grpc.ClientConn, error) {
	return grpc.NewClient(addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
}

// timestamp asks for the moment to read at.
func timestamp(ctx context.Context, pd pdpb.PDClient, header *pdpb.RequestHeader) (uint64, error) {
	stream, err := pd.Tso(ctx)
	if err != nil {
		return 0, err
	}
	if err := stream.Send(&pdpb.TsoRequest{Header: header, Count: 1}); err != nil {
		return 0, err
	}
	resp, err := stream.Recv()
	if err != nil {
		return 0, err
	}
	return uint64(resp.Timestamp.Physical)<<18 | uint64(resp.Timestamp.Logical), stream.CloseSend()
}

// encodeInt is an integer in a form that sorts by its bytes.
func encodeInt(v int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(v)^1<<63) }

// encodeKey is a key as regions have it: groups of eight bytes, padded with zeros, and 255 minus the padding's length.
func encodeKey(key []byte) (out []byte) {
	for ; len(key) >= 8; key = key[8:] {
		out = append(append(out, key[:8]...), 0xff)
	}
	out = append(append(out, key...), make([]byte, 8-len(key))...)
	return append(out, 0xff-byte(8-len(key)))
}

func decodeKey(encoded []byte) (key []byte) {
	for ; len(encoded) >= 9; encoded = encoded[9:] {
		key = append(key, encoded[:8-int(0xff-encoded[8])]...)
	}
	return key
}
