package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const sampleSource = `package p

const limit = 8

func f(n int) (int, error) {
	if err := g(); err != nil {
		return 0, err
	}
	if n > limit {
		return limit, nil
	}
	return n, nil
}
`

// sampleProfile is that of one call of f(1).
const sampleProfile = `mode: count
p/p.go:5.28,6.28 1 1
p/p.go:6.28,8.3 1 0
p/p.go:9.2,9.15 1 1
p/p.go:9.15,11.3 1 0
p/p.go:12.2,12.15 1 1
`

func TestReportOmitsErrorReturnsAndNamesConstants(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("p", 0o755))
	require.NoError(t, os.WriteFile("p/p.go", []byte(sampleSource), 0o644))
	require.NoError(t, os.WriteFile("profile", []byte(sampleProfile), 0o644))
	files, err := load([]string{"profile"})
	require.NoError(t, err)

	var out strings.Builder
	require.Equal(t, tally{reached: 3, all: 4}, reportPackages(&out, files))
	reportConstants(&out, files)
	require.Contains(t, out.String(), "p/p.go:9: p.limit: never true\n0 of 1 conditions")
}
