package replica

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

type mapKV map[string][]byte

func (m mapKV) Get(_ context.Context, key []byte) ([]byte, error) { return m[string(key)], nil }

func (m mapKV) Set(key, val []byte) error {
	m[string(key)] = val
	return nil
}

// A channel keeps its latest warnings, once each, and counts the others.
func TestWarningsAreBounded(t *testing.T) {
	kv := mapKV{}
	for i := range maxWarnings + 2 {
		st := &Statement{Warnings: []string{fmt.Sprint("w", i)}, Variables: Variables{Time: time.Unix(int64(i), 0)}}
		for range 2 {
			require.NoError(t, storeFindings(t.Context(), kv, "c", &Transaction{ID: fmt.Sprint(i), Statement: st}))
		}
	}
	var list warningList
	_, err := getJSON(t.Context(), kv, warningsKey("c"), &list)
	require.NoError(t, err)
	messages := list.messages("c")
	require.Len(t, messages, maxWarnings+1)
	require.Equal(t, []string{
		"Channel 'c': 2 earlier warnings are only in the gateways' logs", "Channel 'c', 1970-01-01 00:00:02 UTC: w2",
	}, messages[:2])
}
