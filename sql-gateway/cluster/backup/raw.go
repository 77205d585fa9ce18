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
	"github.com/scree-db/scree/storage/kvclient"
)

// RawKeys are what clients of TiKV's raw API have stored. Such keys have no versions: those of a region are of the moment at which it is read. Values are in the form of
// package rawvalue, which says when they expire.
type RawKeys struct {
	// API is the name of the cluster's API version.
	API string `json:"api_version"`
	// Keyspaces are the numbers of keyspaces, which keys begin with under API version 2.
	Keyspaces map[string]uint32 `json:"keyspaces,omitempty"`
	Files     []RawFile         `json:"files,omitempty"`
}

// RawFile has the keys of one range in one column family.
type RawFile struct {
	File
	Family string `json:"family,omitempty"`
	Start  []byte `json:"start_key,omitempty"`
	End    []byte `json:"end_key,omitempty"`
	// Sum is a hash of the pairs.
	Sum uint64 `json:"sum"`
}

// newRawKeys describes those of a cluster.
func newRawKeys(ctx context.Context, api kvrpcpb.APIVersion, keyspaces func(context.Context) (map[string]uint32, error)) (*RawKeys, error) {
	raw := &RawKeys{API: api.String()}
	if api != kvrpcpb.APIVersion_V2 || keyspaces == nil {
		return raw, nil
	}
	var err error
	raw.Keyspaces, err = keyspaces(ctx)
	return raw, err
}

// rawRange identifies a range of keys.
type rawRange struct{ family, start, end string }

func (f *RawFile) of() rawRange { return rawRange{f.Family, string(f.Start), string(f.End)} }

// rawCopier copies raw keys, region by region.
type rawCopier struct {
	c    *kvclient.Client
	to   objectstore.Store
	dir  string // of new files
	api  kvrpcpb.APIVersion
	last map[rawRange]RawFile // files that need not be written again while their ranges have the same pairs
	told func(pairs, bytes int64)
	// written is the number of new files.
	written atomic.Int64
}

// familiesOf are the column families that clients can write to.
func familiesOf(api kvrpcpb.APIVersion) []string {
	if api == kvrpcpb.APIVersion_V2 {
		return []string{""}
	}
	return []string{"default", "lock", "write"}
}

func (b *rawCopier) copy(ctx context.Context) (files []RawFile, err error) {
	for _, family := range familiesOf(b.api) {
		parts, err := b.view(family).Parts(ctx, kvclient.KeyRange{})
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

func (b *rawCopier) view(family string) *kvclient.Raw {
	return b.c.Raw(kvclient.RawOptions{API: b.api, ColumnFamily: family, AllKeyspaces: true})
}

// copyRange writes the file of a range, unless that has no pairs, or the same as last time.
func (b *rawCopier) copyRange(ctx context.Context, name string, f *RawFile) error {
	if last, ok := b.last[f.of()]; ok {
		sum, err := b.read(ctx, f, func(_, _ []byte) error { return nil })
		if err != nil || sum == last.Sum {
			*f = last
			return err
		}
	}
	err := b.to.Put(ctx, name, func(out io.Writer) error {
		w, err := newWriter(out, name)
		if err != nil {
			return err
		}
		f.Sum, err = b.read(ctx, f, w.add)
		if f.File = w.file; err == nil && f.Pairs == 0 {
			err = errNoPairs
		}
		return errors.Join(err, w.close())
	})
	if errors.Is(err, errNoPairs) {
		return nil
	}
	if err != nil {
		return err
	}
	b.written.Add(1)
	if b.told != nil {
		b.told(f.Pairs, f.Bytes)
	}
	return nil
}

// read hands the pairs of a range to take, and returns their hash.
func (b *rawCopier) read(ctx context.Context, f *RawFile, take func(key, val []byte) error) (sum uint64, err error) {
	it := b.view(f.Family).Export(ctx, kvclient.KeyRange{Start: f.Start, End: f.End})
	defer it.Close()
	hash, size := xxh3.New(), make([]byte, 0, 2*binary.MaxVarintLen64)
	for {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return hash.Sum64(), err
		}
		size = binary.AppendUvarint(binary.AppendUvarint(size[:0], uint64(len(key))), uint64(len(val)))
		for _, part := range [][]byte{size, key, val} {
			_, _ = hash.Write(part) // which never fails
		}
		if err := take(key, val); err != nil {
			return 0, err
		}
	}
}
