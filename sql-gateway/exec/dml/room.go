package dml

import (
	"github.com/scree-db/scree/internal/inline"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
)

// Room is memory for the objects that a statement on one table needs once. Its owner may zero it when the statement has ended and
// its Result has been read.
type Room struct {
	target    inline.Value[target]
	result    inline.Value[Result]
	converter inline.Value[convert.Converter]
	inserter  inline.Value[inserter]
	updater   inline.Value[[1]updater]
}

// place returns a zero T, which take finds in the statement's Room if there is one.
func place[T any](env *Env, take func(*Room) *T) *T {
	if env.Room == nil {
		return new(T)
	}
	return take(env.Room)
}

func newResult(env *Env) *Result {
	return place(env, func(r *Room) *Result { return r.result.New() })
}
