package sqlgateway

import (
	"context"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// stubStore returns fixed responses.
type stubStore struct{ store }

func (stubStore) KvPrewrite(context.Context, *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	return nil, nil
}

func (stubStore) KvGet(_ context.Context, req *kvrpcpb.GetRequest) (*kvrpcpb.GetResponse, error) {
	return &kvrpcpb.GetResponse{Value: make([]byte, 10)}, nil
}

// Bytes are attributed to the table of their key. Catalog keys are not counted.
func TestTrafficIsCountedByTable(t *testing.T) {
	traffic := new(insight.Traffic)
	s, at := countedStore{stubStore{}, traffic}, &kvrpcpb.Context{RegionId: 7}
	key := func(table int64) []byte { return tablekey.RecordPrefix(table) }
	var list []*kvrpcpb.Mutation
	for _, k := range [][]byte{[]byte("m1"), key(1), key(1), key(2)} {
		list = append(list, &kvrpcpb.Mutation{Key: k, Value: make([]byte, 100-len(k))})
	}
	_, err := s.KvPrewrite(context.Background(), &kvrpcpb.PrewriteRequest{Context: at, Mutations: list})
	require.NoError(t, err)
	_, err = s.KvGet(context.Background(), &kvrpcpb.GetRequest{Context: at, Key: key(2)})
	require.NoError(t, err)
	want := map[insight.Place]insight.Flow{
		{Region: 7, Table: 1}: {Written: 200},
		{Region: 7, Table: 2}: {Read: int64(len(key(2)) + 10), Written: 100},
	}
	require.Equal(t, want, traffic.Drain())
	require.Empty(t, traffic.Drain())
}
