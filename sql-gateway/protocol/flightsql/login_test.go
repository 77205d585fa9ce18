package flightsql

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Calls share a client, so one can present its token while SetSessionOptions replaces the client's login. The race detector fails
// this test if the login is read without the lock.
func TestLoginWhileDatabaseChanges(t *testing.T) {
	var tokens tokenStore
	c := newClient(nil, &login{user: "shop", password: "s3cret"})
	tokens.add(c)

	changed := make(chan struct{})
	go func() {
		defer close(changed)
		c.setDatabase("orders")
	}()
	found := tokens.find(identity{hasPassword: true, user: "shop", password: "s3cret", token: c.token})
	<-changed
	require.Same(t, c, found)
	require.Nil(t, tokens.find(identity{hasPassword: true, user: "shop", password: "other", token: c.token}))
}

// A token expires only after its last connection has ended, and soon if it was never used.
func TestTokenExpiry(t *testing.T) {
	for knowsToken, ttl := range map[bool]time.Duration{false: offerTTL, true: tokenTTL} {
		c := newClient(nil, new(login))
		c.knowsToken.Store(knowsToken)
		c.ref()
		require.False(t, c.expired(time.Now().Add(2*ttl)))
		c.unref()
		require.False(t, c.expired(time.Now().Add(ttl/2)))
		require.True(t, c.expired(time.Now().Add(2*ttl)))
	}
}
