package shell

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/creack/pty"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

func TestVisibleWriter(t *testing.T) {
	const in = "é\x1b[2J\u009b\x9b\x7f\a\t日本\r\na\rb\xe6\n"
	const want = `é\x1b[2J\u009b\x9b\x7f\x07` + "\t日本\r\n" + `a\x0db\xe6` + "\n"
	for split := range len(in) {
		var out strings.Builder
		w := &visibleWriter{to: &out}
		for _, part := range []string{in[:split], in[split:]} {
			_, err := io.WriteString(w, part)
			require.NoError(t, err)
		}
		require.Equal(t, want, out.String(), split)
	}
}

// Values, names, warnings and errors reach a terminal without their escape sequences, and a pipe unchanged.
func TestEscapeSequences(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	const query = "SELECT '\x1b[2J\u009b' AS `\x1b[1m`, CAST('\x1b[3m' AS SIGNED) AS n"
	onTerminal := func(format Format, text string) (shown string, err error) {
		screen, terminal, openErr := pty.Open()
		require.NoError(t, openErr)
		defer screen.Close()
		err = Run(context.Background(), Options{Server: serverOf(c), Format: format, Execute: text, Out: terminal, Err: terminal})
		require.NoError(t, terminal.Close())
		all, _ := io.ReadAll(screen) // ends with EIO on Linux
		return string(all), err
	}
	for _, format := range Formats {
		shown, err := onTerminal(format, query+"; SELECT `\x1b[4m`")
		require.NotContains(t, shown+err.Error(), "\x1b", format)
		require.NotContains(t, shown, "\u009b", format)
		if format == Parquet {
			require.ErrorContains(t, err, "redirect")
		} else {
			require.Contains(t, shown, `[2J\u009b`, format)
			require.ErrorContains(t, err, `Unknown column '\x1b[4m'`)
		}
		if format == Table {
			require.Contains(t, shown, `| \x1b[1m       | n |`)
		}
	}
	rows, _, _ := strings.Cut(string(printed(t, c, TSV, query)), "Warning") // which follows on standard error
	require.Equal(t, "\x1b[1m\tn\n\x1b[2J\u009b\t0\n", rows)
}
