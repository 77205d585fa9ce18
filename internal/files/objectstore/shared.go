package objectstore

import (
	"context"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
)

// Shared is a Store taken apart, so that other processes can read and write its objects on behalf of this one. They get its URL and
// the keys of single objects. Its limits stay here: the other processes report their traffic to Wait.
type Shared struct {
	// Plain is the Store without encryption and limits.
	Plain Store

	base  Store  // a directory or a bucket
	dir   string // below base
	keys  keySource
	paces []pace
}

// Share takes s apart. It returns nil if s has a layer that another process cannot reproduce.
func Share(s Store) *Shared {
	shared := new(Shared)
	for shared.base == nil {
		switch layer := s.(type) {
		case *prefixed:
			s, shared.dir = layer.Store, layer.dir+shared.dir
		case *limited:
			s, shared.paces = layer.Store, append(shared.paces, layer.pace)
		case *encrypted:
			if shared.keys != nil {
				return nil
			}
			s, shared.keys = layer.Store, layer.keys
		case *dir, *bucket:
			shared.base = s
		default:
			return nil
		}
	}
	if strings.Contains(shared.dir, "?") { // it would begin the parameters of a URL
		return nil
	}
	shared.Plain = Below(shared.base, shared.dir)
	return shared
}

// URL returns the path or URL that opens Plain in another process, whatever its environment says about endpoints. With credentials,
// it has the keys that the original URL had. Keys from the environment or a profile are never included.
func (s *Shared) URL(credentials bool) string {
	b, ok := s.base.(*bucket)
	if !ok {
		return filepath.Join(s.base.String(), filepath.FromSlash(s.dir))
	}
	query := make(url.Values)
	for name, value := range b.parameters {
		if credentials || slices.Contains(publicParameters, name) {
			query.Set(name, value)
		}
	}
	query.Set("endpoint", b.service.endpoint.String())
	if b.service.fixedRegion {
		query.Set("region", b.service.region)
	}
	return b.String() + s.dir + "?" + strings.ReplaceAll(query.Encode(), "+", "%20") // Open keeps plus signs
}

// NewKey returns the key for one attempt to write an object, or nil if the location is not encrypted.
func (s *Shared) NewKey() (*ObjectKey, error) {
	if s.keys == nil {
		return nil, nil
	}
	return s.keys.forWriting()
}

// KeyOf returns the key of an existing object, or nil if the location is not encrypted.
func (s *Shared) KeyOf(ctx context.Context, name string) (*ObjectKey, error) {
	if s.keys == nil {
		return nil, nil
	}
	o, err := (&encrypted{s.Plain, s.keys}).open(ctx, name)
	if err != nil {
		return nil, err
	}
	return o.key, o.Close()
}

// Wait blocks until the limits of the Store allow n more bytes.
func (s *Shared) Wait(ctx context.Context, n int) error {
	for _, p := range s.paces {
		if err := p.wait(ctx, n); err != nil {
			return err
		}
	}
	return nil
}
