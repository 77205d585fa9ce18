package listappend

import (
	"fmt"
	"slices"
	"strings"
)

// CheckSerializable returns an *Anomaly if a history over sets is not strictly serializable. In such a history an append inserts a
// row without reading anything, and a read is a predicate read of all rows of the set, in any order. Inserts commute, so there are
// no ww edges. A read has a wr edge from each insert that it shows, and an rw edge to each committed one that it lacks: a phantom.
//
// A cycle with two rw edges in a row is "write skew", the only kind that snapshot isolation allows. Others are "read skew".
func CheckSerializable(history []Txn) error {
	c := &checker{history: history, writers: map[version]int{}, finals: map[version]bool{}, seen: map[version]bool{}}
	if err := c.findWriters(); err != nil {
		return err
	}
	if err := c.checkSetReads(); err != nil {
		return err
	}
	g := &graph{anti: make([][]int, len(history)), edges: make([][]edge, 2*len(history))}
	inserts := c.insertsBySet()
	for i, t := range history {
		for _, op := range t.Ops {
			if op.Append == 0 && t.Status == Committed {
				c.addSetRead(g, i, op, inserts[op.Key])
			}
		}
	}
	c.addTime(g)
	if cycle := g.circle(); cycle != nil {
		return c.describeSkew(cycle)
	}
	return nil
}

// checkSetReads checks that each read has exactly the transaction's own earlier inserts, and otherwise only those of others.
func (c *checker) checkSetReads() error {
	for i, t := range c.history {
		for k, op := range t.Ops {
			if t.Status != Committed {
				break
			}
			for j, own := range t.Ops {
				if op.Append == 0 && own.Key == op.Key && own.Append != 0 && slices.Contains(op.Read, own.Append) != (j < k) {
					return &Anomaly{"own writes", fmt.Sprintf("T%d inserted %d into %s and read %v", i, own.Append, op.Key, op.Read)}
				}
			}
			for _, val := range op.Read {
				v := version{op.Key, val}
				if w, ok := c.writers[v]; !ok || c.history[w].Status == Aborted {
					return &Anomaly{"aborted read", fmt.Sprintf("T%d read %d of %s, which is not committed", i, val, op.Key)}
				}
				c.seen[v] = true
			}
		}
	}
	return nil
}

// insertsBySet returns the values that are known to be committed.
func (c *checker) insertsBySet() map[string][]int {
	inserts := map[string][]int{}
	for i, t := range c.history {
		for _, op := range t.Ops {
			if op.Append != 0 && c.happened(i) {
				inserts[op.Key] = append(inserts[op.Key], op.Append)
			}
		}
	}
	return inserts
}

func (c *checker) addSetRead(g *graph, reader int, op Op, inserts []int) {
	read := slices.Sorted(slices.Values(op.Read))
	for _, val := range inserts {
		writer := c.writers[version{op.Key, val}]
		if _, shown := slices.BinarySearch(read, val); shown {
			g.add(writer, reader, wr)
		} else {
			g.add(reader, writer, rw)
		}
	}
}

func (c *checker) describeSkew(cycle []step) error {
	name := "read skew"
	var b strings.Builder
	for i, s := range cycle {
		if s.from < len(c.history) {
			b.WriteString(c.show(s.from))
		}
		for _, k := range s.kinds {
			fmt.Fprintf(&b, "-%s-> ", k)
		}
		if slices.Contains(s.kinds, rw) && slices.Contains(cycle[(i+1)%len(cycle)].kinds, rw) {
			name = "write skew"
		}
	}
	return &Anomaly{name, b.String() + "the first"}
}
