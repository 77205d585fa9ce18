package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The command gets its arguments whole, and their memory keeps no secret.
func TestHideSecretArgs(t *testing.T) {
	const line = "sql -P 4000 -p one --password two -pthree --password=four s3://b?secret-access-key=five s3://b/plain"
	args := strings.Fields(strings.Clone(line))
	require.Equal(t, strings.Fields(line), hideSecretArgs(args))
	require.Regexp(t, `^sql -P 4000 -p x+ --password x+ x+ x+ x+ s3://b/plain$`, strings.Join(args, " "))
}
