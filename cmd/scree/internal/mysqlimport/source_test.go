package mysqlimport

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseURL(t *testing.T) {
	t.Setenv(PasswordVariable, "p@ss")
	s, err := ParseURL("mysql://me@db.example/shop,log")
	require.NoError(t, err)
	require.Equal(t, []string{"shop", "log"}, s.Databases)
	require.Equal(t, "db.example:3306", s.Server.Addr)
	require.Equal(t, "p@ss", s.Server.Passwd)
	for _, bad := range []string{
		"mysql:///shop", "postgres://me:secret@db/shop", "mysql://me:secret@db:x/shop", "mysql://me@db/shop?ssl-mode=no",
		"mysql://me:secret@db/shop",
	} {
		_, err := ParseURL(bad)
		require.Error(t, err, bad)
		require.NotContains(t, err.Error(), "secret")
	}
}

func TestPositionOrder(t *testing.T) {
	ordered := []position{
		{file: "a.b.000009", offset: 900}, {file: "a.b.000010", offset: 4}, {file: "a.b.999999", offset: 4},
		{file: "a.b.999999", offset: 120}, {file: "a.b.1000000", offset: 4},
	}
	for i, p := range ordered {
		require.Zero(t, p.compare(p))
		for _, later := range ordered[i+1:] {
			require.Negative(t, p.compare(later), "%v, %v", p, later)
			require.Positive(t, later.compare(p), "%v, %v", later, p)
		}
	}
}
