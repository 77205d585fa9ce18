package clientsuite

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/clientsuite/launch"
	"github.com/scree-db/scree/tests/lib/clientsuite/ports"
)

// patience bounds everything that a test waits for.
const patience = launch.Patience

// Playground has the addresses of a running `scree playground`.
type Playground = launch.Endpoints

// Start starts a playground on a new data directory and waits until it is ready. The test's end stops it.
func Start(t *testing.T, flags ...string) *Playground {
	t.Helper()
	args := append([]string{"playground", "--data-dir", t.TempDir(), "--port-offset", strconv.Itoa(ports.Offset(t))}, flags...)
	p, endpoints := launch.Serve(t, launch.Command(launch.Scree(t), args...))
	t.Cleanup(func() { require.NoError(t, p.Stop()) })
	return &endpoints
}
