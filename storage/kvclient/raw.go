package kvclient

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tablekey"
)

// RawOptions configures access to raw keys. The zero value suits a cluster of API version 1.
type RawOptions struct {
	// API is the cluster's API version (storage.api-version in its configuration). V1 and V1TTL are equivalent here.
	API kvrpcpb.APIVersion
	// Keyspace is the ID of the keyspace that contains the keys, at most 1<<24-1. It applies only to V2.
	Keyspace uint32
	// AllKeyspaces addresses the keys of all keyspaces: each key then starts with its 3-byte keyspace ID. It applies only to V2.
	AllKeyspaces bool
	// ColumnFamily is "default", "lock" or "write"; empty means "default". It cannot be used with V2.
	ColumnFamily string
	// Atomic serializes writes with CompareAndSwap, which requires it. Every writer of keys that are used with CompareAndSwap must
	// set it.
	Atomic bool
}

// Raw reads and writes raw keys: individual pairs without transactions, versions or timestamps. Raw keys are separate from
// transactional keys, even if their bytes are equal. A write of one key is atomic, and durable when the call returns. Raw is safe
// for concurrent use.
type Raw struct {
	*router
	opts    RawOptions
	prefix  []byte // prefix of all keys under API V2
	invalid error  // returned by every call if the options are invalid
}

// keyspaceMax is the highest keyspace ID.
const keyspaceMax = 1<<24 - 1

// Raw returns a handle for the cluster's raw keys. It is valid until the client is closed.
func (c *Client) Raw(o RawOptions) *Raw {
	r := &Raw{router: c.plain, opts: o}
	if o.API == kvrpcpb.APIVersion_V2 {
		id := o.Keyspace
		if id > keyspaceMax && !o.AllKeyspaces {
			r.invalid = fmt.Errorf("keyspace ID %d is out of range: the highest is %d", id, keyspaceMax)
		}
		r.router, r.prefix = c.router, []byte{'r', byte(id >> 16), byte(id >> 8), byte(id)}
		if o.AllKeyspaces {
			r.prefix = r.prefix[:1]
		}
	}
	return r
}

// ErrNotAtomic is returned by CompareAndSwap without RawOptions.Atomic.
var ErrNotAtomic = errors.New("compare and swap requires RawOptions.Atomic, here and in all other writers of the key")

// Pair is a raw key with its value.
type Pair struct {
	Key, Value []byte
	// TTL is the time to live of a pair that is written, rounded up to whole seconds. Zero means that it does not expire. A TTL
	// requires API version V1TTL or V2.
	TTL time.Duration
}

// key returns the stored form of a user key.
func (r *Raw) key(key []byte) []byte {
	if r.prefix == nil {
		return key
	}
	return append(r.prefix[:len(r.prefix):len(r.prefix)], key...)
}

// keyRange returns the stored form of a range of user keys.
func (r *Raw) keyRange(kr KeyRange) KeyRange {
	if r.prefix == nil {
		return kr
	}
	end := tablekey.PrefixNext(r.prefix)
	if len(kr.End) > 0 {
		end = r.key(kr.End)
	}
	return KeyRange{r.key(kr.Start), end}
}

// userKey is the inverse of key.
func (r *Raw) userKey(key []byte) []byte { return key[len(r.prefix):] }

func (r *Raw) context(reg *Region) *kvrpcpb.Context {
	ctx := reg.Context()
	ctx.ApiVersion = r.opts.API
	if ctx.ApiVersion == kvrpcpb.APIVersion_V1TTL {
		ctx.ApiVersion = kvrpcpb.APIVersion_V1 // both V1 and V1TTL stores accept it
	}
	return ctx
}

// writeContext is like context, for requests that add data. A store with a full disk rejects them.
func (r *Raw) writeContext(reg *Region) *kvrpcpb.Context {
	ctx := r.context(reg)
	ctx.DiskFullOpt = kvrpcpb.DiskFullOpt_NotAllowedOnFull
	return ctx
}

// rawResponse is implemented by the responses to raw requests.
type rawResponse interface {
	GetRegionError() *errorpb.Error
	GetError() string
}

// callRaw sends a request to the region of key, with retries, and converts an error message in the response to an error.
func callRaw[R rawResponse](
	ctx context.Context, r *Raw, budget time.Duration, key []byte, call func(Store, *Region) (R, error),
) (resp R, err error) {
	resp, err = sendRaw(ctx, r, budget, key, call)
	if err == nil && resp.GetError() != "" {
		err = errors.New(resp.GetError())
	}
	return resp, err
}

// sendRaw is like callRaw, but leaves the response's error message to the caller.
func sendRaw[R rawResponse](
	ctx context.Context, r *Raw, budget time.Duration, key []byte, call func(Store, *Region) (R, error),
) (resp R, err error) {
	if r.invalid != nil {
		return resp, r.invalid
	}
	err = r.send(ctx, r.newBackoff(budget), key, func(st Store, reg *Region) (*errorpb.Error, error) {
		if resp, err = call(st, reg); err != nil {
			return nil, err
		}
		return resp.GetRegionError(), nil
	})
	return resp, err
}

// nonNil returns value, or an empty slice if it is nil: nil is reserved for missing keys.
func nonNil(value []byte) []byte {
	if value == nil {
		return []byte{}
	}
	return value
}

// Get returns the value of a key, or nil if the key does not exist. An empty value is returned as a non-nil slice.
func (r *Raw) Get(ctx context.Context, key []byte) ([]byte, error) {
	key = r.key(key)
	resp, err := callRaw(ctx, r, r.router.opts.ReadBudget, key, func(st Store, reg *Region) (*kvrpcpb.RawGetResponse, error) {
		return st.RawGet(ctx, &kvrpcpb.RawGetRequest{Context: r.context(reg), Cf: r.opts.ColumnFamily, Key: key})
	})
	if err != nil || resp.NotFound {
		return nil, err
	}
	return nonNil(resp.Value), nil
}

// TTL returns the remaining time to live of a key, or 0 if it does not expire, and whether the key exists.
func (r *Raw) TTL(ctx context.Context, key []byte) (ttl time.Duration, exists bool, err error) {
	key = r.key(key)
	resp, err := callRaw(ctx, r, r.router.opts.ReadBudget, key, func(st Store, reg *Region) (*kvrpcpb.RawGetKeyTTLResponse, error) {
		return st.RawGetKeyTTL(ctx, &kvrpcpb.RawGetKeyTTLRequest{Context: r.context(reg), Cf: r.opts.ColumnFamily, Key: key})
	})
	if err != nil || resp.NotFound {
		return 0, false, err
	}
	return time.Duration(resp.Ttl) * time.Second, true, nil
}

// Put writes one key.
func (r *Raw) Put(ctx context.Context, key, value []byte) error {
	return r.PutWithTTL(ctx, key, value, 0)
}

// PutWithTTL writes a key that expires after ttl; see Pair.TTL.
func (r *Raw) PutWithTTL(ctx context.Context, key, value []byte, ttl time.Duration) error {
	key = r.key(key)
	_, err := callRaw(ctx, r, r.router.opts.WriteBudget, key, func(st Store, reg *Region) (*kvrpcpb.RawPutResponse, error) {
		return st.RawPut(ctx, &kvrpcpb.RawPutRequest{
			Context: r.writeContext(reg), Cf: r.opts.ColumnFamily, ForCas: r.opts.Atomic, Key: key, Value: value, Ttl: seconds(ttl),
		})
	})
	return err
}

// seconds converts ttl to whole seconds, rounding up.
func seconds(ttl time.Duration) uint64 {
	return uint64((max(ttl, 0) + time.Second - 1) / time.Second)
}

// Delete removes one key, if it exists.
func (r *Raw) Delete(ctx context.Context, key []byte) error {
	key = r.key(key)
	_, err := callRaw(ctx, r, r.router.opts.WriteBudget, key, func(st Store, reg *Region) (*kvrpcpb.RawDeleteResponse, error) {
		return st.RawDelete(ctx, &kvrpcpb.RawDeleteRequest{
			Context: r.context(reg), Cf: r.opts.ColumnFamily, ForCas: r.opts.Atomic, Key: key,
		})
	})
	return err
}

// DeleteRange removes all keys in kr, region by region. It is not atomic: after an error some keys may remain.
func (r *Raw) DeleteRange(ctx context.Context, kr KeyRange) error {
	for rest := r.keyRange(kr); ; {
		var part KeyRange
		budget := r.router.opts.WriteBudget
		_, err := callRaw(ctx, r, budget, rest.Start, func(st Store, reg *Region) (*kvrpcpb.RawDeleteRangeResponse, error) {
			part = rest.intersect(reg.Range)
			return st.RawDeleteRange(ctx, &kvrpcpb.RawDeleteRangeRequest{
				Context: r.context(reg), Cf: r.opts.ColumnFamily, StartKey: part.Start, EndKey: part.End,
			})
		})
		if err != nil || len(part.End) == 0 || bytes.Equal(part.End, rest.End) {
			return err
		}
		rest.Start = part.End
	}
}

// CompareAndSwap writes value if the key's current value equals old, and returns the previous value. A nil old matches a key that
// does not exist, and a nil value deletes the key. It requires RawOptions.Atomic.
//
// An *UndeterminedError means that the connection failed before the response arrived, so the swap may or may not have happened.
func (r *Raw) CompareAndSwap(ctx context.Context, key, old, value []byte) (previous []byte, swapped bool, err error) {
	if !r.opts.Atomic {
		return nil, false, ErrNotAtomic
	}
	key = r.key(key)
	resp, err := callRaw(ctx, r, r.router.opts.WriteBudget, key, func(st Store, reg *Region) (*kvrpcpb.RawCASResponse, error) {
		resp, err := st.RawCompareAndSwap(ctx, &kvrpcpb.RawCASRequest{
			Context: r.writeContext(reg), Cf: r.opts.ColumnFamily, Key: key,
			PreviousNotExist: old == nil, PreviousValue: old, Value: value, Delete: value == nil,
		})
		if err != nil { // a retry could see the first request's own write
			err = permanent{&UndeterminedError{Cause: err}}
		}
		return resp, err
	})
	if err != nil || resp.PreviousNotExist {
		return nil, err == nil && resp.Succeed, err
	}
	return nonNil(resp.PreviousValue), resp.Succeed, nil
}
