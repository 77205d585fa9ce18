package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/rawvalue"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// rawFilesMax is the number of raw key files that are restored concurrently.
const rawFilesMax = 4

// rawRestore writes raw keys into a cluster. It overwrites existing keys, so it can be repeated.
//
// Each file has its own goroutine with its own copy of keyspaces. The goroutines modify only the atomic counters.
type rawRestore struct {
	c         *kvclient.Client
	s         *Source
	api       kvrpcpb.APIVersion
	keyspaces *keyspaceChecker
	totals    *totals // of raw and transactional pairs
	pairs     atomic.Int64
}

// newRawRestore returns a rawRestore, or an error if the cluster's API version is incompatible with the backup's.
func newRawRestore(ctx context.Context, c *kvclient.Client, s *Source, o *RestoreOptions) (*rawRestore, error) {
	api, err := c.APIVersion(ctx)
	if err != nil {
		return nil, err
	}
	r := &rawRestore{c: c, s: s, api: api, keyspaces: new(keyspaceChecker), totals: &totals{report: o.Progress}}
	if s.raw == nil {
		return r, nil
	}
	if api.String() != s.raw.API &&
		(len(s.raw.Files) > 0 || api == kvrpcpb.APIVersion_V1TTL || s.raw.API == kvrpcpb.APIVersion_V1TTL.String()) {
		return nil, fmt.Errorf("the backup has keys of TiKV clients with API version %s, but the cluster uses %s: "+
			"set storage.api-version and storage.enable-ttl as in the source cluster", s.raw.API, api)
	}
	target, err := newRawKeys(ctx, api, o.Keyspaces)
	r.keyspaces = &keyspaceChecker{inBackup: s.raw.Keyspaces, inCluster: target.Keyspaces}
	return r, err
}

// write restores all files.
func (r *rawRestore) write(ctx context.Context) error {
	if r.s.raw == nil {
		return nil
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(rawFilesMax)
	for _, f := range r.s.raw.Files {
		g.Go(func() error { return r.writeFile(ctx, f) })
	}
	return g.Wait()
}

// rawBatch is the maximum number of pairs in one BatchPut.
const rawBatch = 4096

func (r *rawRestore) writeFile(ctx context.Context, f RawFile) error {
	in, err := backuptask.Open(ctx, r.s.location, f.File)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // read-only, so the error is irrelevant
	to := r.c.Raw(kvclient.RawOptions{API: r.api, ColumnFamily: f.Family, AllKeyspaces: true})
	keyspaces := *r.keyspaces
	now, err := r.clock(ctx)
	if err != nil {
		return err
	}
	var batch []kvclient.Pair
	for size := 0; ; {
		key, val, ok, err := in.Next()
		if err != nil {
			return err
		}
		if ok && r.api == kvrpcpb.APIVersion_V2 {
			if err := keyspaces.check(key); err != nil {
				return err
			}
		}
		if ok {
			size += len(key) + len(val)
			pair, live, err := decodeRawPair(key, val, now())
			if err != nil {
				return in.Damaged(err)
			}
			if live {
				batch = append(batch, pair)
			}
		}
		if len(batch) >= rawBatch || size >= rawBatchBytes || !ok && len(batch) > 0 {
			if err := to.BatchPut(ctx, batch); err != nil {
				return fmt.Errorf("restore raw keys: %w", err)
			}
			r.addProgress(len(batch), size)
			batch, size = batch[:0], 0
		}
		if !ok {
			return nil
		}
	}
}

// clock returns the clock by which pairs expire. Its time is one that both this machine and the timestamps have reached.
func (r *rawRestore) clock(ctx context.Context) (now func() time.Time, err error) {
	ts, err := r.c.TS(ctx)
	start := time.Now()
	if stamped := tso.Time(ts); stamped.Before(start) {
		return func() time.Time { return stamped.Add(time.Since(start)) }, err
	}
	return func() time.Time { return start.Add(time.Since(start)) }, err
}

// rawBatchBytes is the size at which a batch is sent.
const rawBatchBytes = 8 << 20

// decodeRawPair returns a copy of a backed-up pair with its remaining TTL. live is false if the pair has expired.
func decodeRawPair(key, stored []byte, now time.Time) (p kvclient.Pair, live bool, err error) {
	val, expiry, err := rawvalue.Split(stored)
	if err != nil {
		return p, false, err
	}
	p = kvclient.Pair{Key: bytes.Clone(key), Value: bytes.Clone(val)}
	if expiry == 0 {
		return p, true, nil
	}
	p.TTL = time.Duration(min(int64(expiry)-now.Unix(), ttlMax)) * time.Second
	return p, p.TTL > 0, nil
}

// ttlMax is the longest TTL in seconds that a time.Duration can hold.
const ttlMax = int64(1<<63-1) / int64(time.Second)

func (r *rawRestore) addProgress(pairs, bytes int) {
	r.pairs.Add(int64(pairs))
	r.totals.add(int64(pairs), int64(bytes))
}

// result returns the totals of the restore.
func (r *rawRestore) result() *Restored {
	return &Restored{
		Time: r.s.Time(), Pairs: r.totals.pairs.Load(), Bytes: r.totals.bytes.Load(),
		RawPairs: r.pairs.Load(), RawTime: tso.Time(r.s.rawTS).UTC(), Warnings: r.s.Warnings,
	}
}

// keyspaceChecker verifies that keyspaces have the same IDs in the backup and in the cluster. It is not safe for concurrent use.
type keyspaceChecker struct {
	inBackup, inCluster map[string]uint32
	last                [3]byte // keyspace ID that was checked last
	checked             bool
}

// check returns an error if the keyspace of key has a different ID in the cluster or is missing there. key must start with the
// keyspace ID.
func (k *keyspaceChecker) check(key []byte) error {
	if len(key) < len(k.last) || k.checked && bytes.Equal(key[:3], k.last[:]) {
		return nil
	}
	k.checked = true
	copy(k.last[:], key)
	id := uint32(key[0])<<16 | uint32(key[1])<<8 | uint32(key[2])
	for name, number := range k.inBackup {
		if here, ok := k.inCluster[name]; number == id && (!ok || here != id) {
			return fmt.Errorf("the backup has keys of keyspace %s with ID %d, which does not match this cluster: "+
				"restore into a new cluster with pd.keyspaces = [%s]",
				name, id, strings.Join(namesByID(k.inBackup), ", "))
		}
	}
	return nil
}

// namesByID returns the quoted keyspace names in ID order, as pd.keyspaces must list them. It omits the default keyspace, which
// always exists and has ID 0.
func namesByID(ids map[string]uint32) []string {
	var names []string
	for name, id := range ids {
		if id > 0 {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return int(ids[a]) - int(ids[b]) })
	for i, name := range names {
		names[i] = fmt.Sprintf("%q", name)
	}
	return names
}

// errAPIMismatch means that the backup has transactional keys that clients could not access under the cluster's API version.
var errAPIMismatch = errors.New("the backup has transactional keys of TiKV clients with a different storage.api-version")

// checkClientKey verifies that the cluster has the API version and keyspace that a TiKV client's transactional key needs.
func (r *rawRestore) checkClientKey(key []byte) error {
	switch {
	case r.s.raw == nil:
		return nil
	case r.s.raw.API != r.api.String():
		return errAPIMismatch
	case r.api == kvrpcpb.APIVersion_V2:
		keyspaces := *r.keyspaces
		return keyspaces.check(key[1:])
	}
	return nil
}
