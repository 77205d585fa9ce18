package process

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/creack/pty"
	"github.com/hinshun/vt10x"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
)

// screen is an emulated terminal that runs a program.
type screen struct {
	t        *testing.T
	file     *os.File
	emulator vt10x.Terminal
}

// openScreen starts a program in a terminal.
func openScreen(t *testing.T, cmd *exec.Cmd) *screen {
	const columns, lines = 80, 24
	file, err := pty.StartWithSize(cmd, &pty.Winsize{Cols: columns, Rows: lines})
	require.NoError(t, err)
	timeout := time.AfterFunc(patience, func() { _ = cmd.Process.Kill() }) // unblocks reads from the terminal
	t.Cleanup(func() {
		timeout.Stop()
		require.NoError(t, file.Close())
	})
	return &screen{t, file, vt10x.New(vt10x.WithSize(columns, lines))}
}

// enter types text and reads output until the screen shows all of wants.
func (s *screen) enter(text string, wants ...string) {
	s.t.Helper()
	_, err := s.file.WriteString(text)
	require.NoError(s.t, err)
	for _, want := range wants {
		for buf := make([]byte, 4096); !strings.Contains(s.emulator.String(), want); {
			n, err := s.file.Read(buf)
			require.NoError(s.t, err, "wanted %q on the screen:\n%s", want, s.emulator)
			_, err = s.emulator.Write(buf[:n])
			require.NoError(s.t, err)
		}
	}
}

// clean clears the screen, so that later expectations cannot match earlier output.
func (s *screen) clean() {
	_, err := s.emulator.Write([]byte("\x1b[2J\x1b[H"))
	require.NoError(s.t, err)
}

// TestShellOnTerminal drives the interactive shell with the keys and commands of MySQL's client.
func TestShellOnTerminal(t *testing.T) {
	parallel(t, light, 4)
	home := t.TempDir()
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t))
	script := filepath.Join(home, "people.sql")
	require.NoError(t, os.WriteFile(script, []byte("CREATE TABLE people (id INT PRIMARY KEY, surname VARCHAR(20));\n"+
		"INSERT INTO people VALUES (1, 'Ada'),\n(2, 'Kurt');\nSELECT 'loaded' AS people_are;"), 0o600))
	cmd := launch.Command(launch.Scree(t), shellArgs(t, p)...)
	cmd.Env = append(cmd.Env, "HOME="+home, "TERM=xterm")
	s := openScreen(t, cmd)
	s.enter("", "Connected to ", "scree> ")
	s.enter("use test\r", "Database changed", "scree:test> ")
	s.enter("source "+script+"\r", "| loaded ")
	s.clean()
	s.enter("select surn\t", "select surname")
	s.enter(" from peo\t", "from people")
	s.enter("\rwhere id = 2;\r", "| Kurt ", "1 row in set")
	s.clean()
	s.enter("\x1b[A", "select surname from people", "where id = 2;") // the history entry has both lines
	s.clean()
	s.enter("\x03", "scree:test> ")
	s.enter("select 7 * 6 as answer\\G\r", "answer: 42")
	s.clean()
	s.enter("select repeat('a', 50) as x, repeat('b', 50) as y;\r", "1. row", "y: bbb")
	s.enter("selekt 1;\r", "ERROR 1064 (42000)")
	s.clean()
	s.enter("\\dt\r", "unknown command \\dt: try SHOW TABLES;")
	s.enter("\\d people\r", "Statements now end with people")
	s.enter("delimiter ;\rbegin;\r", "scree:test*> ")
	s.clean()
	s.enter("do sleep(1000);\r", "running for 2 s")
	s.enter("\x03", "ERROR 1317 (70100)")
	s.enter("\\q\r")
	require.NoError(t, cmd.Wait())
	history, err := os.ReadFile(filepath.Join(home, ".scree_history"))
	require.NoError(t, err)
	require.Contains(t, string(history), "select surname from people\vwhere id = 2;\n")
}

// TestPagerOnTerminal quits less in the middle of a result that would take hours, and goes on in the same session.
func TestPagerOnTerminal(t *testing.T) {
	if _, err := exec.LookPath("less"); err != nil {
		t.Skip("less is not installed")
	}
	parallel(t, light, 5)
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t))
	cmd := launch.Command(launch.Scree(t), shellArgs(t, p)...)
	cmd.Env = append(cmd.Env, "HOME="+t.TempDir(), "TERM=xterm", "LESS=")
	s := openScreen(t, cmd)
	s.enter("", "scree> ")
	s.enter("set @kept = 6 * 7;\r", "Query OK")
	s.enter("with recursive d (n) as (select 1 union all select n + 1 from d where n < 200)\r"+
		"select a.n, repeat('x', 100) as wide from d a, d b, d c, d e, d f;\r", "q quits")
	s.enter("q", "because the pager was closed")
	s.enter("select @kept;\r", "42 |", "1 row in set")
	s.enter("\\q\r")
	require.NoError(t, cmd.Wait())
}
