package replica

import (
	"testing"

	"github.com/stretchr/testify/require"
)

const serverID = "3e11fa47-71ca-11e1-9e33-c80aa9429562"

// Each kind of UNTIL condition stops the channel after exactly the expected transactions.
func TestUntilStopsAtCondition(t *testing.T) {
	for name, c := range map[string]struct {
		until   Until
		from    Position
		id      func(n string) string
		applied int // out of five transactions
	}{
		"position":             {until: Until{File: "bin.000010", Pos: 300}, applied: 3},
		"inside a transaction": {until: Until{File: "bin.000010", Pos: 250}, applied: 3},
		"earlier file":         {until: Until{File: "bin.000009", Pos: 300}, applied: 0},
		"later file":           {until: Until{File: "bin.000011", Pos: 4}, applied: 5},
		"before":               {until: Until{Before: serverID + ":3-9"}, applied: 2},
		"after":                {until: Until{After: serverID + ":2-4"}, applied: 4},
		"after, some applied":  {until: Until{After: serverID + ":1-12"}, from: Position{GTIDs: serverID + ":4-12"}, applied: 3},
		"after, all applied":   {until: Until{After: serverID + ":1-2"}, from: Position{GTIDs: serverID + ":1-2"}, applied: 0},
		"MariaDB":              {until: Until{After: "0-1-4"}, id: func(n string) string { return "0-1-" + n }, applied: 4},
	} {
		t.Run(name, func(t *testing.T) {
			c.from.File, c.from.Pos = "bin.000010", 4
			if c.id == nil {
				c.id = func(n string) string { return serverID + ":" + n }
			}
			g, err := newStopCondition(&c.until, c.from)
			require.NoError(t, err)
			applied, at := 0, c.from
			for _, n := range []string{"1", "2", "3", "4", "5"} {
				next := &Transaction{GTID: c.id(n), End: Position{File: "bin.000010", Pos: uint32(n[0]-'0') * 100}}
				if g.reachedAt(at) || g.stopsBefore(next) {
					break
				}
				require.NoError(t, g.observe(next))
				at = next.End
				applied++
			}
			require.Equal(t, c.applied, applied)
		})
	}
}
