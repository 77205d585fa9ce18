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
	"github.com/scree-db/scree/storage/kvclient"
)

// rawFilesMax is how many files of raw keys are restored at the same time.
const rawFilesMax = 4

// rawRestore writes raw keys into a cluster. Those that are there already are overwritten, so that it can be repeated.
type rawRestore struct {
	c            *kvclient.Client
	s            *Source
	api          kvrpcpb.APIVersion
	keyspaces    *keyspaceNumbers
	progress     func(pairs, bytes int64)
	after        *state // what has been written before
	pairs, bytes atomic.Int64
}

// newRawRestore checks that the cluster can take what TiKV clients have in the backup.
func newRawRestore(ctx context.Context, c *kvclient.Client, s *Source, o *RestoreOptions) (*rawRestore, error) {
	api, err := c.APIVersion(ctx)
	if err != nil {
		return nil, err
	}
	r := &rawRestore{c: c, s: s, api: api, keyspaces: new(keyspaceNumbers), progress: o.Progress, after: new(state)}
	if s.raw == nil {
		return r, nil
	}
	if api.String() != s.raw.API && (len(s.raw.Files) > 0 || api == kvrpcpb.APIVersion_V1TTL || s.raw.API == kvrpcpb.APIVersion_V1TTL.String()) {
		return nil, fmt.Errorf("the backup has keys of TiKV clients with API version %s, and the cluster has %s: set storage.api-version and storage.enable-ttl as they were", s.raw.API, api)
	}
	here, err := newRawKeys(ctx, api, o.Keyspaces)
	r.keyspaces = &keyspaceNumbers{there: s.raw.Keyspaces, here: here.Keyspaces}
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

// rawBatch is how many pairs are written with one call.
const rawBatch = 4096

func (r *rawRestore) writeFile(ctx context.Context, f RawFile) error {
	in, err := open(ctx, r.s.place, f.File)
	if err != nil {
		return err
	}
	defer func() { _ = in.close() }() // it was only read
	to := r.c.Raw(kvclient.RawOptions{API: r.api, ColumnFamily: f.Family, AllKeyspaces: true})
	keyspaces := *r.keyspaces
	var batch []kvclient.Pair
	for size := 0; ; {
		key, val, ok, err := in.next()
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
			pair, live, err := pairOf(key, val, time.Now())
			if err != nil {
				return in.damaged(err)
			}
			if live {
				batch = append(batch, pair)
			}
		}
		if len(batch) >= rawBatch || size >= ingestMax || !ok && len(batch) > 0 {
			if err := to.BatchPut(ctx, batch); err != nil {
				return fmt.Errorf("restore raw keys: %w", err)
			}
			r.note(len(batch), size)
			batch, size = batch[:0], 0
		}
		if !ok {
			return nil
		}
	}
}

// ingestMax bounds the bytes of a batch.
const ingestMax = 8 << 20

// pairOf copies a pair of a backup. live is false if its time is up.
func pairOf(key, stored []byte, now time.Time) (p kvclient.Pair, live bool, err error) {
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

// ttlMax is the longest time to live in seconds that a time.Duration can hold.
const ttlMax = int64(1<<63-1) / int64(time.Second)

func (r *rawRestore) note(pairs, bytes int) {
	n, size := r.pairs.Add(int64(pairs)), r.bytes.Add(int64(bytes))
	if r.progress != nil {
		r.progress(r.after.n+n, r.after.bytes+size)
	}
}

// result sums a restore up.
func (r *rawRestore) result(all *state) *Restored {
	n := r.pairs.Load()
	return &Restored{Time: r.s.Time(), Pairs: all.n + n, Bytes: all.bytes + r.bytes.Load(), RawPairs: n, RawTime: tso.Time(r.s.rawTS).UTC()}
}

// keyspaceNumbers tells whether keyspaces have the same numbers in the backup and in the cluster. One goroutine.
type keyspaceNumbers struct {
	there, here map[string]uint32
	last        [3]byte // the one that was checked last
	checked     bool
}

// check is about a key that begins with the number of its keyspace.
func (k *keyspaceNumbers) check(key []byte) error {
	if len(key) < len(k.last) || k.checked && bytes.Equal(key[:3], k.last[:]) {
		return nil
	}
	k.checked = true
	copy(k.last[:], key)
	id := uint32(key[0])<<16 | uint32(key[1])<<8 | uint32(key[2])
	for name, number := range k.there {
		if here, ok := k.here[name]; number == id && (!ok || here != id) {
			return fmt.Errorf("the backup has keys of keyspace %s with the number %d, which is another one in this cluster: begin with a new one that has pd.keyspaces = [%s]",
				name, id, strings.Join(namesByNumber(k.there), ", "))
		}
	}
	return nil
}

// namesByNumber are the names as the configuration has to have them. The default keyspace is always there, and has 0.
func namesByNumber(numbers map[string]uint32) []string {
	var names []string
	for name, id := range numbers {
		if id > 0 {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return int(numbers[a]) - int(numbers[b]) })
	for i, name := range names {
		names[i] = fmt.Sprintf("%q", name)
	}
	return names
}

// errOtherAPI is for transactional keys that clients of another API version cannot reach.
var errOtherAPI = errors.New("the backup has transactional keys of TiKV clients, and the cluster another storage.api-version")

// checkOther checks a transactional key of a TiKV client.
func (r *rawRestore) checkOther(key []byte) error {
	switch {
	case r.s.raw == nil:
		return nil
	case r.s.raw.API != r.api.String():
		return errOtherAPI
	case r.api == kvrpcpb.APIVersion_V2:
		return r.keyspaces.check(key[1:])
	}
	return nil
}
