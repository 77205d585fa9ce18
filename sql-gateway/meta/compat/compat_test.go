package compat

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheckVersion(t *testing.T) {
	for _, number := range []string{"", "5.7.44", "8.0.36", "99.99.99"} {
		require.NoError(t, CheckVersion(number), number)
	}
	for _, number := range []string{"8", "8.4", "8.4.0.1", "4.1.0", "8.4.100", "8.04.0", "8.+4.0", "8.-4.0", "8.4.0-MariaDB", "8..0"} {
		require.ErrorContains(t, CheckVersion(number), "invalid server-version", number)
	}
}

// Only the values of character sets and collations are respelled, not a table that happens to have such a name.
func TestValueSpellsOnlyCharsets(t *testing.T) {
	for _, c := range [][3]string{
		{"character_set_client", "utf8", "utf8mb3"}, {"TABLE_COLLATION", "utf8_bin", "utf8mb3_bin"}, {"Charset", "utf8", "utf8mb3"},
		{"Collation", "utf8mb4_bin", "utf8mb4_bin"}, {"Collation", "utf8mb3_bin", "utf8mb3_bin"}, {"TABLE_NAME", "utf8_bin", "utf8_bin"},
	} {
		require.Equal(t, c[2], Value(c[0], c[1]))
	}
}
