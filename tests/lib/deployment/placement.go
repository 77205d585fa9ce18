package deployment

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
)

// Ctl runs a command of scree ctl, and returns its output.
func (c *Cluster) Ctl(t *testing.T, args ...string) []byte {
	t.Helper()
	cmd := launch.Command(launch.Scree(t), append([]string{"ctl", "--pd", addr(pdPort + c.Servers[0].offset)}, args...)...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s: %s", cmd, &stderr)
	return out
}

// TimestampNode returns the server that has the leading placement driver.
func (c *Cluster) TimestampNode(t *testing.T) *Server {
	t.Helper()
	members := c.Ctl(t, "members", "--format", "json")
	for rows := json.NewDecoder(bytes.NewReader(members)); rows.More(); {
		var m struct {
			Address string
			Leads   bool
		}
		require.NoError(t, rows.Decode(&m))
		for _, s := range c.Servers {
			if m.Leads && m.Address == addr(pdPort+s.offset) {
				return s
			}
		}
	}
	t.Fatalf("no placement driver leads: %s", members)
	return nil
}

// gatherLeaders has the timestamp node lead all regions until the test ends. The scheduler gets there too, but only after half a
// minute of small transactions. If there are more nodes than replicas, others lead the regions that the timestamp node lacks.
func (c *Cluster) gatherLeaders(t *testing.T) {
	if c.Nodes == 0 {
		return
	}
	leader, evicted := c.TimestampNode(t), 0
	for _, s := range c.Servers {
		if s == leader || evicted == replicas-1 {
			continue
		}
		evicted++
		const storeAt = "SELECT store_id FROM information_schema.tikv_store_status WHERE address = ?"
		var store string
		require.NoError(t, s.DB.QueryRow(storeAt, addr(storePort+s.offset)).Scan(&store))
		c.evictLeaders(t, store)
		c.evicted = append(c.evicted, store)
		t.Cleanup(func() {
			c.evicted = nil
			if c.Alive() {
				c.Ctl(t, "evict-leaders", store, "--cancel")
			}
		})
	}
}

func (c *Cluster) evictLeaders(t *testing.T, store string) {
	c.Ctl(t, "evict-leaders", store)
	c.await(t, "SELECT COUNT(*) = 0 FROM information_schema.tikv_region_peers WHERE is_leader AND store_id = ?", store)
}

// TransferLeaders moves all leaders off the store with the given ID. Gathered leaders return later. Calls must not overlap.
func (c *Cluster) TransferLeaders(t *testing.T, store string) {
	for _, other := range c.evicted {
		c.Ctl(t, "evict-leaders", other, "--cancel")
	}
	c.evictLeaders(t, store)
	c.Ctl(t, "evict-leaders", store, "--cancel")
	for _, other := range c.evicted {
		c.Ctl(t, "evict-leaders", other)
	}
}

// ServerOf returns the node of the store with the given ID.
func (c *Cluster) ServerOf(t *testing.T, store string) *Server {
	var address string
	const addressOf = "SELECT address FROM information_schema.tikv_store_status WHERE store_id = ?"
	require.NoError(t, c.Servers[0].DB.QueryRow(addressOf, store).Scan(&address))
	return c.Servers[slices.IndexFunc(c.Servers, func(s *Server) bool { return addr(storePort+s.offset) == address })]
}
