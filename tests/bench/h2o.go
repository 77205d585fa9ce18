package main

import (
	"fmt"
	"math/rand/v2"
)

// newH2O returns groupings and joins in the manner of H2O's db-benchmark: 5 million rows at scale 1, with uniformly random keys.
func newH2O(o *options) (*querySet, error) {
	const lowCardinality, smallRows, mediumRows = 100, 10, 5000
	rows := max(int(5_000_000*float64(o.scale)), mediumRows)
	return newEmbeddedSet("h2o", func(files rowFiles) error {
		r := rand.New(rand.NewPCG(3, 4))
		key := func(n int) int { return 1 + r.IntN(n) }
		measure := func() string { return fmt.Sprintf("%.6f", 100*r.Float64()) }
		// A tenth of a dimension's keys match no fact, and the reverse.
		dimension := func(n int) func(*rowWriter) {
			return func(w *rowWriter) {
				for _, i := range r.Perm(n) {
					id := 1 + i + n/10
					w.row(id, h2oName(id, 1), measure())
				}
			}
		}
		for _, table := range []struct {
			name  string
			write func(*rowWriter)
		}{
			{"x", func(w *rowWriter) {
				for range rows {
					w.row(h2oName(key(lowCardinality), 3), h2oName(key(lowCardinality), 3),
						h2oName(key(rows/lowCardinality), 10), key(lowCardinality), key(lowCardinality),
						key(rows/lowCardinality), key(5), key(15), measure())
				}
			}},
			{"facts", func(w *rowWriter) {
				for _, i := range r.Perm(rows) {
					medium := key(mediumRows)
					w.row(key(smallRows), medium, 1+i, h2oName(medium, 1), measure())
				}
			}},
			{"small", dimension(smallRows)},
			{"medium", dimension(mediumRows)},
			{"big", dimension(rows)},
		} {
			if err := files.writeTable(table.name, table.write); err != nil {
				return err
			}
		}
		return nil
	})
}

// h2oName returns the text form of a key, with at least the given number of digits. H2O's prefix is always id.
func h2oName(key, digits int) string {
	prefixes := [...]string{"id", "ré", "id", "ид", "id", "番号"}
	return fmt.Sprintf("%s%0*d", prefixes[key%len(prefixes)], digits, key)
}
