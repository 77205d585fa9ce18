package objectstore

import (
	"context"
	"io"
	"iter"
	"strings"
)

// Below is the place of the objects whose names begin with a directory. That ends in a slash, or is empty.
func Below(s Store, dir string) Store {
	if dir == "" {
		return s
	}
	return &below{s, dir}
}

type below struct {
	Store
	dir string
}

var _ Store = (*below)(nil)

// String implements Store.
func (b *below) String() string { return strings.TrimSuffix(b.Store.String(), "/") + "/" + b.dir }

// Get implements Store.
func (b *below) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := validName("open", name); err != nil {
		return nil, err
	}
	return b.Store.Get(ctx, b.dir+name)
}

// Put implements Store.
func (b *below) Put(ctx context.Context, name string, write func(w io.Writer) error) error {
	if err := validName("create", name); err != nil {
		return err
	}
	return b.Store.Put(ctx, b.dir+name, write)
}

// List implements Store.
func (b *below) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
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
func (b *below) Delete(ctx context.Context, name string) error {
	if err := validName("remove", name); err != nil {
		return err
	}
	return b.Store.Delete(ctx, b.dir+name)
}
