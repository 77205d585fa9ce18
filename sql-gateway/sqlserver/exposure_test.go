package sqlserver

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// If accounts without a password exist, Config.InsecureListen decides whether a gateway may listen on a non-loopback address.
func TestInsecureListenPolicy(t *testing.T) {
	accounts := account.NewSet(1, []*account.Account{account.Root("")})
	for _, addr := range []string{"127.0.0.1:4000", "[::1]:4000"} {
		_, err := checkExposure(Config{Addr: addr, InsecureListen: ListenRefuse}, accounts)
		require.NoError(t, err, addr)
	}
	for _, addr := range []string{"0.0.0.0:4000", "[::]:4000", ":4000", "10.0.0.1:4000"} {
		_, err := checkExposure(Config{Addr: addr, InsecureListen: ListenRefuse}, accounts)
		require.ErrorIs(t, err, errExposed, addr)
	}
	for _, policy := range []string{"", ListenWarn, ListenAllow} {
		warning, err := checkExposure(Config{Addr: "0.0.0.0:4000", InsecureListen: policy}, accounts)
		require.NoError(t, err)
		require.Equal(t, policy != ListenAllow, strings.Contains(warning, "'root'@'%'"))
	}
}
