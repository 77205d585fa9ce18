package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func TestReplicatedObjects(t *testing.T) {
	t.Parallel()
	f := &Filter{DoDB: []string{"a"}}
	require.Empty(t, replicatedObjects(f, []schema.TableName{{DB: "b"}, {DB: "b", Name: "t"}}))
	require.Equal(t, "A.t and 1 more", replicatedObjects(f, []schema.TableName{{DB: "b"}, {DB: "A", Name: "t"}, {DB: "a"}}))
	require.Equal(t, "all databases", replicatedObjects(f, []schema.TableName{{}}))
}
