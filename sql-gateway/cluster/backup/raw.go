package backup

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"runtime"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/zeebo/xxh3"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// RawKeys describes the data stored through TiKV's raw API. Raw keys have no versions, so each region is copied as of the moment it
// is read. Values use the encoding of package rawvalue, which includes the expiry time.
type RawKeys struct {
	// API is the name of the cluster's API version.
	API string `json:"api_version"`
	// Keyspaces maps keyspace names to IDs. Under API version 2, each key starts with a keyspace ID.
	Keyspaces map[string]uint32 `json:"keyspaces,omitempty"`
	Files     []RawFile         `json:"files,omitempty"`
}

// RawFile describes a data file with the raw keys of one range in one column family.
type RawFile struct {
	File
	Family string `json:"family,omitempty"`
	Start  []byte `json:"start_key,omitempty"`
	End    []byte `json:"end_key,omitempty"`
	// Sum is a hash of the pairs.
	Sum uint64 `json:"sum"`
}

// newRawKeys returns a RawKeys with the cluster's API version and keyspaces, and no files yet.
func newRawKeys(
	ctx context.Context, api kvrpcpb.APIVersion, keyspaces func(context.Context) (map[string]uint32, error),
) (*RawKeys, error) {
	raw := &RawKeys{API: api.String()}
	if api != kvrpcpb.APIVersion_V2 || keyspaces == nil {
		return raw, nil
	}
	var err error
	raw.Keyspaces, err = keyspaces(ctx)
	return raw, err
}

// rawRange identifies a key range in a column family.
type rawRange struct{ family, start, end string }

func (f *RawFile) keyRange() rawRange { return rawRange{f.Family, string(f.Start), string(f.End)} }

// rawCopier copies raw keys with one goroutine per region. The goroutines share only the counter written; the other fields are
// read-only during a copy.
type rawCopier struct {
	c        *kvclient.Client
	to       objectstore.Store
	dir      string // directory for new files
	api      kvrpcpb.APIVersion
	last     map[rawRange]RawFile // files of the previous copy; reused if their range is unchanged
	progress func(pairs, bytes int64)
	// written is the number of new files.
	written atomic.Int64
}

// familiesOf returns the column families that raw clients can write to.
func familiesOf(api kvrpcpb.APIVersion) []string {
	if api == kvrpcpb.APIVersion_V2 {
		return []string{""}
	}
	return []string{"default", "lock", "write"}
}

func (b *rawCopier) copy(ctx context.Context) (files []RawFile, err error) {
	for _, family := range familiesOf(b.api) {
		parts, err := b.client(family).Parts(ctx, kvclient.KeyRange{})
		if err != nil {
			return nil, err
		}
		for _, p := range parts {
			files = append(files, RawFile{Family: family, Start: p.Start, End: p.End})
		}
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(max(2, runtime.GOMAXPROCS(0)))
	for i := range files {
		g.Go(func() error { return b.copyRange(ctx, fmt.Sprintf("%sraw-%06d%s", b.dir, i+1, fileSuffix), &files[i]) })
	}
	if err := g.Wait(); err != nil {
		return nil, fmt.Errorf("back up raw keys: %w", err)
	}
	n := 0
	for _, f := range files {
		if f.Pairs > 0 {
			files[n] = f
			n++
		}
	}
	return files[:n], nil
}

func (b *rawCopier) client(family string) *kvclient.Raw {
	return b.c.Raw(kvclient.RawOptions{API: b.api, ColumnFamily: family, AllKeyspaces: true})
}

// copyRange writes the file for f's range and fills in f. It writes nothing if the range is empty or unchanged since the previous
// copy.
func (b *rawCopier) copyRange(ctx context.Context, name string, f *RawFile) error {
	if last, ok := b.last[f.keyRange()]; ok {
		sum, err := b.scan(ctx, f, func(_, _ []byte) error { return nil })
		if err != nil || sum == last.Sum {
			*f = last
			return err
		}
	}
	err := b.to.Put(ctx, name, func(out io.Writer) error {
		w, err := backuptask.NewWriter(out, name)
		if err != nil {
			return err
		}
		f.Sum, err = b.scan(ctx, f, w.Add)
		if f.File = w.File; err == nil && f.Pairs == 0 {
			err = errNoPairs
		}
		return errors.Join(err, w.Flush())
	})
	if errors.Is(err, errNoPairs) {
		return nil
	}
	if err != nil {
		return err
	}
	b.written.Add(1)
	if b.progress != nil {
		b.progress(f.Pairs, f.Bytes)
	}
	return nil
}

// scan calls visit for each pair in f's range and returns the hash of the pairs.
func (b *rawCopier) scan(ctx context.Context, f *RawFile, visit func(key, val []byte) error) (sum uint64, err error) {
	it := b.client(f.Family).Export(ctx, kvclient.KeyRange{Start: f.Start, End: f.End})
	defer it.Close()
	hash, size := xxh3.New(), make([]byte, 0, 2*binary.MaxVarintLen64)
	for {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return hash.Sum64(), err
		}
		size = binary.AppendUvarint(binary.AppendUvarint(size[:0], uint64(len(key))), uint64(len(val)))
		for _, part := range [][]byte{size, key, val} {
			_, _ = hash.Write(part) // never fails
		}
		if err := visit(key, val); err != nil {
			return 0, err
		}
	}
}
