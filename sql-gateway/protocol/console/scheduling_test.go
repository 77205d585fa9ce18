package console_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestScheduling(t *testing.T) {
	const pause = `{"action": "pause", "name": "merge-checker", "seconds": 60}`
	status, text := ask(t, locked, "/api/scheduling", "", nil)
	require.Equal(t, http.StatusUnauthorized, status, text)
	status, text = ask(t, locked, "/api/scheduling", pause, nil)
	require.Equal(t, http.StatusUnauthorized, status, text)

	status, text = ask(t, open, "/api/scheduling", pause, nil)
	require.Equal(t, http.StatusOK, status, text)
	require.Contains(t, text, `{"name":"merge-checker","resume_at":`)
	status, text = ask(t, open, "/api/scheduling", `{"action": "resume", "name": "merge-checker"}`, nil)
	require.Equal(t, http.StatusOK, status, text)
	require.Contains(t, text, `{"name":"merge-checker"}`)

	status, text = ask(t, open, "/api/scheduling", `{"action": "pause", "name": "all"}`, nil)
	require.Equal(t, http.StatusBadRequest, status, text)
	_, text = ask(t, open, "/api/scheduling", `{"action": "evict", "store": 1}`, nil)
	require.Contains(t, text, "no other store may lead")
}

func TestZones(t *testing.T) {
	status, text := ask(t, locked, "/api/zones", "", nil)
	require.Equal(t, http.StatusUnauthorized, status, text)
	status, text = ask(t, open, "/api/zones", "", nil)
	require.Equal(t, http.StatusOK, status, text)
	require.JSONEq(t, "[]", text)
}
