package kvclient_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/storage/kvclient"
)

// rawModel is the reference model of the raw keys.
type rawModel struct {
	ctx   context.Context
	raw   *kvclient.Raw
	pairs map[string]string
}

func (m *rawModel) key(t *rapid.T) []byte {
	return fmt.Appendf(nil, "%c", rapid.ByteRange('a', 'm').Draw(t, "key"))
}

func (m *rawModel) keys(t *rapid.T) [][]byte {
	keys := make([][]byte, rapid.IntRange(0, 6).Draw(t, "keys"))
	for i := range keys {
		keys[i] = m.key(t)
	}
	return keys
}

func (m *rawModel) value(t *rapid.T) []byte {
	return []byte(rapid.StringMatching("[0-9]{0,2}").Draw(t, "value"))
}

// keyRange draws a range, which may be unbounded or empty.
func (m *rawModel) keyRange(t *rapid.T) (r kvclient.KeyRange) {
	if rapid.Bool().Draw(t, "from") {
		r.Start = m.key(t)
	}
	if rapid.Bool().Draw(t, "to") {
		r.End = m.key(t)
	}
	return r
}

func (m *rawModel) within(r kvclient.KeyRange) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m.pairs)), func(k string) bool {
		return k < string(r.Start) || len(r.End) > 0 && k >= string(r.End)
	})
}

func (m *rawModel) actions() map[string]func(*rapid.T) {
	return map[string]func(*rapid.T){
		"put": func(t *rapid.T) {
			k, v := m.key(t), m.value(t)
			require.NoError(t, m.raw.Put(m.ctx, k, v))
			m.pairs[string(k)] = string(v)
		},
		"delete": func(t *rapid.T) {
			k := m.key(t)
			require.NoError(t, m.raw.Delete(m.ctx, k))
			delete(m.pairs, string(k))
		},
		"batch put": func(t *rapid.T) {
			var pairs []kvclient.Pair
			for _, k := range m.keys(t) {
				pairs = append(pairs, kvclient.Pair{Key: k, Value: m.value(t)})
				m.pairs[string(k)] = string(pairs[len(pairs)-1].Value)
			}
			require.NoError(t, m.raw.BatchPut(m.ctx, pairs))
		},
		"batch delete": func(t *rapid.T) {
			keys := m.keys(t)
			require.NoError(t, m.raw.BatchDelete(m.ctx, keys))
			for _, k := range keys {
				delete(m.pairs, string(k))
			}
		},
		"delete range": func(t *rapid.T) {
			r := m.keyRange(t)
			if len(r.End) > 0 && bytes.Compare(r.Start, r.End) > 0 {
				r.Start, r.End = r.End, r.Start
			}
			require.NoError(t, m.raw.DeleteRange(m.ctx, r))
			for _, k := range m.within(r) {
				delete(m.pairs, k)
			}
		},
		"get": func(t *rapid.T) {
			keys := append(m.keys(t), m.key(t))
			found, err := m.raw.BatchGet(m.ctx, keys)
			require.NoError(t, err)
			for _, k := range keys {
				got, err := m.raw.Get(m.ctx, k)
				require.NoError(t, err)
				want, exists := m.pairs[string(k)]
				require.Equal(t, exists, got != nil)
				require.Equal(t, want, string(got))
				require.Equal(t, got, found[string(k)])
			}
		},
		"scan": func(t *rapid.T) {
			r, reverse := m.keyRange(t), rapid.Bool().Draw(t, "reverse")
			want := m.within(r)
			if reverse {
				slices.Reverse(want)
			}
			it := m.raw.Scan(m.ctx, r, reverse)
			for _, k := range want {
				key, value, ok, err := it.Next()
				require.NoError(t, err)
				require.True(t, ok)
				require.Equal(t, k+"="+m.pairs[k], string(key)+"="+string(value))
			}
			_, _, ok, err := it.Next()
			require.NoError(t, err)
			require.False(t, ok)
			it.Close()
		},
		"compare and swap": func(t *rapid.T) {
			k, v := m.key(t), m.value(t)
			old, exists := m.pairs[string(k)]
			expected := []byte(nil)
			if exists {
				expected = []byte(old)
			}
			right := rapid.Bool().Draw(t, "right")
			if !right {
				expected = []byte("another")
			}
			previous, swapped, err := m.raw.CompareAndSwap(m.ctx, k, expected, v)
			require.NoError(t, err)
			require.Equal(t, right, swapped)
			require.Equal(t, exists, previous != nil)
			require.Equal(t, old, string(previous))
			if swapped {
				m.pairs[string(k)] = string(v)
			}
		},
	}
}

// Raw operations over several regions behave like a map, in every API version.
func TestRawAgainstModel(t *testing.T) {
	for _, api := range []kvrpcpb.APIVersion{kvrpcpb.APIVersion_V1, kvrpcpb.APIVersion_V1TTL, kvrpcpb.APIVersion_V2} {
		t.Run(api.String(), func(t *testing.T) {
			client := openCluster(t, api)
			raw := client.Raw(kvclient.RawOptions{API: api, Atomic: true, Keyspace: 7})
			splitRaw(t, client, api == kvrpcpb.APIVersion_V2)
			rapid.Check(t, func(t *rapid.T) {
				m := &rawModel{t.Context(), raw, map[string]string{}}
				require.NoError(t, raw.DeleteRange(m.ctx, kvclient.KeyRange{}))
				t.Repeat(m.actions())
			})
		})
	}
}

// splitRaw splits the model's keys into four regions.
func splitRaw(t *testing.T, client *kvclient.Client, v2 bool) {
	var keys [][]byte
	for _, k := range []string{"c", "f", "k"} {
		if v2 {
			k = "r\x00\x00\x07" + k
		}
		keys = append(keys, []byte(k))
	}
	require.NoError(t, client.Do(t.Context(), nil, func(st kvclient.Store, rpc *kvrpcpb.Context) (*errorpb.Error, error) {
		resp, err := st.SplitRegion(t.Context(), &kvrpcpb.SplitRegionRequest{Context: rpc, SplitKeys: keys, IsRawKv: true})
		return resp.GetRegionError(), err
	}))
}

func TestRawTimeToLive(t *testing.T) {
	ctx, key := t.Context(), []byte("session")
	raw := openCluster(t, kvrpcpb.APIVersion_V1TTL).Raw(kvclient.RawOptions{})
	require.NoError(t, raw.PutWithTTL(ctx, key, []byte("1"), time.Hour))
	left, exists, err := raw.TTL(ctx, key)
	require.NoError(t, err)
	require.True(t, exists)
	require.InDelta(t, time.Hour, left, float64(time.Minute))
	require.NoError(t, raw.BatchPut(ctx, []kvclient.Pair{{Key: key, Value: []byte("2")}}))
	left, exists, err = raw.TTL(ctx, key)
	require.NoError(t, err)
	require.True(t, exists)
	require.Zero(t, left)
	require.NoError(t, raw.Delete(ctx, key))
	_, exists, err = raw.TTL(ctx, key)
	require.NoError(t, err)
	require.False(t, exists)

	client, err := kvclient.Open(ctx, pdAddr, kvclient.Options{}) // the shared cluster has API V1
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	require.ErrorContains(t, client.Raw(kvclient.RawOptions{}).PutWithTTL(ctx, key, nil, time.Second), "ttl is not enabled")
}

// Concurrent CompareAndSwap calls lose no update.
func TestRawCompareAndSwapLosesNoUpdate(t *testing.T) {
	client, err := kvclient.Open(t.Context(), pdAddr, kvclient.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	raw, key := client.Raw(kvclient.RawOptions{Atomic: true}), []byte("swaps/counter")
	const clients, times = 4, 25
	increment := func() error {
		for old := []byte(nil); ; {
			n, _ := strconv.Atoi(string(old))
			previous, swapped, err := raw.CompareAndSwap(t.Context(), key, old, strconv.AppendInt(nil, int64(n+1), 10))
			if err != nil || swapped {
				return err
			}
			old = previous
		}
	}
	var running sync.WaitGroup
	errs := make([]error, clients)
	for i := range clients {
		running.Go(func() {
			for range times {
				errs[i] = errors.Join(errs[i], increment())
			}
		})
	}
	running.Wait()
	require.NoError(t, errors.Join(errs...))
	value, err := raw.Get(t.Context(), key)
	require.NoError(t, err)
	require.Equal(t, strconv.Itoa(clients*times), string(value))

	_, _, err = client.Raw(kvclient.RawOptions{}).CompareAndSwap(t.Context(), key, nil, nil)
	require.ErrorIs(t, err, kvclient.ErrNotAtomic)
}

func TestRawRejectsKeyspaceOutOfRange(t *testing.T) {
	ctx, key := t.Context(), []byte("k")
	raw := openCluster(t, kvrpcpb.APIVersion_V2).Raw(kvclient.RawOptions{API: kvrpcpb.APIVersion_V2, Keyspace: 1 << 24})
	_, _, _, scanErr := raw.Scan(ctx, kvclient.KeyRange{}, false).Next()
	_, _, _, exportErr := raw.Export(ctx, kvclient.KeyRange{}).Next()
	for _, err := range []error{raw.Put(ctx, key, key), raw.BatchDelete(ctx, [][]byte{key}), scanErr, exportErr} {
		require.ErrorContains(t, err, "keyspace ID 16777216 is out of range")
	}
}
