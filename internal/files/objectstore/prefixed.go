package objectstore

import (
	"context"
	"io"
	"iter"
	"strings"
)

// Below returns a Store for the objects of s under dir. dir must be empty or end in a slash.
func Below(s Store, dir string) Store {
	if dir == "" {
		return s
	}
	return &prefixed{s, dir}
}

type prefixed struct {
	Store
	dir string
}

var _ Store = (*prefixed)(nil)

// String implements Store.
func (b *prefixed) String() string { return strings.TrimSuffix(b.Store.String(), "/") + "/" + b.dir }

// Get implements Store.
func (b *prefixed) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := validName("open", name); err != nil {
		return nil, err
	}
	return b.Store.Get(ctx, b.dir+name)
}

// Put implements Store.
func (b *prefixed) Put(ctx context.Context, name string, write func(w io.Writer) error) error {
	if err := validName("create", name); err != nil {
		return err
	}
	return b.Store.Put(ctx, b.dir+name, write)
}

// List implements Store.
func (b *prefixed) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		for o, err := range b.Store.List(ctx, b.dir+prefix) {
			o.Name = strings.TrimPrefix(o.Name, b.dir)
			if !yield(o, err) {
				return
			}
		}
	}
}

// Delete implements Store.
func (b *prefixed) Delete(ctx context.Context, name string) error {
	if err := validName("remove", name); err != nil {
		return err
	}
	return b.Store.Delete(ctx, b.dir+name)
}
