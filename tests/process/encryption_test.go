package process

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// encryptedConfig generates a master key and writes a configuration file that uses it. The configuration has small regions, a low
// query memory limit, and a slow-query threshold that logs nearly every statement.
func encryptedConfig(t *testing.T, method string) (config string) {
	t.Helper()
	dir := t.TempDir()
	key := filepath.Join(dir, "master.key")
	_, stderr, code := scree(t, "encrypt", "key", key)
	require.Zero(t, code, stderr)
	return encryptedConfigWith(t, method, key, "")
}

func encryptedConfigWith(t *testing.T, method, key, previous string) (config string) {
	t.Helper()
	config = filepath.Join(t.TempDir(), "scree.toml")
	text := "query-memory-limit = \"16MiB\"\n[log]\nslow-threshold = \"1ms\"\n" +
		"[raft]\nregion-split-size = \"1MiB\"\nregion-max-size = \"1MiB\"\n"
	text += fmt.Sprintf("[security.encryption]\ndata-encryption-method = %q\n", method)
	text += fmt.Sprintf("[security.encryption.master-key]\ntype = \"file\"\npath = %q\n", key)
	if previous != "" {
		text += fmt.Sprintf("[security.encryption.previous-master-key]\ntype = \"command\"\ncommand = [\"cat\", %q]\n", previous)
	}
	require.NoError(t, os.WriteFile(config, []byte(text), 0o600))
	return config
}

// secrets are the strings that must not occur in any file. "bound" is the key in the memcomparable encoding of region boundaries.
var secrets = map[string]string{
	"table": "kestrels", "column": "plumages", "key": "osprey17", "bound": "ospr\xffey17", "row": "merlin42",
	"user": "falconer", "password": "gyrfalco",
}

// findSecrets returns, for each kind of secret, the files under dir that contain it.
func findSecrets(t *testing.T, dir string) (found map[string][]string) {
	t.Helper()
	found = map[string][]string{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		for kind, secret := range secrets {
			if bytes.Contains(text, []byte(secret)) {
				found[kind] = append(found[kind], strings.TrimPrefix(path, dir))
			}
		}
		return err
	}))
	return found
}

// TestEncryptionHidesData searches all files of a cluster for values, keys, names and passwords: after a kill while a query has
// spilled, and after a restart and clean shutdown. The plaintext run is the control: it shows that the search finds them.
func TestEncryptionHidesData(t *testing.T) {
	parallel(t, heavy, 5)
	for _, method := range []string{"plaintext", "aes256-gcm"} {
		t.Run(method, func(t *testing.T) {
			dir, flags := t.TempDir(), []string{"--config", encryptedConfig(t, method), "--port-offset", freeOffset(t)}
			p := start(t, dir, flags...)
			loadSecrets(t, p)
			rows, err := p.open(t).Query("SELECT * FROM kestrels ORDER BY plumages DESC, id")
			require.NoError(t, err)
			require.True(t, rows.Next())
			spilled, err := filepath.Glob(filepath.Join(dir, "spill", "*"))
			require.NoError(t, err)
			require.NotEmpty(t, spilled, "the query has not spilled")
			p.kill(t)
			require.Error(t, rows.Close())
			killed := findSecrets(t, dir)

			p = start(t, dir, flags...)
			n := sqltest.Value[int](t, p.open(t), "SELECT COUNT(*) FROM kestrels WHERE plumages LIKE 'merlin42%'")
			require.Equal(t, secretRows, n)
			const logged = "SELECT COUNT(*) FROM information_schema.slow_query WHERE query LIKE '%kestrels%'"
			require.NoError(t, p.open(t).QueryRow(logged).Scan(&n))
			require.Positive(t, n)
			require.Equal(t, 0, p.stop(t))
			stopped := findSecrets(t, dir)
			t.Log(killed, stopped)
			if method != "plaintext" {
				require.Empty(t, killed)
				require.Empty(t, stopped)
				return
			}
			for kind := range secrets {
				if kind != "password" { // passwords are never stored in plaintext
					require.NotEmpty(t, killed[kind], kind)
					require.NotEmpty(t, stopped[kind], kind)
				}
			}
			// The placement driver persists region boundaries periodically and at shutdown.
			require.Contains(t, strings.Join(stopped["bound"], " "), "/pd/")
			require.Contains(t, strings.Join(killed["row"], " "), "/spill/")
		})
	}
}

const secretRows = 16 << 10

// loadSecrets fills a table whose regions split at a secret key.
func loadSecrets(t *testing.T, p *process) {
	db := p.open(t)
	mustExec(t, db, "CREATE USER falconer IDENTIFIED BY 'gyrfalco'",
		"CREATE TABLE kestrels (id VARCHAR(40) COLLATE utf8mb4_bin PRIMARY KEY CLUSTERED, plumages VARCHAR(2000))")
	const atOnce = 1024
	rng := rand.NewChaCha8([32]byte{}) // incompressible, because regions split by compressed size
	filler := make([]byte, 500)
	for from := 0; from < secretRows; from += atOnce {
		values := make([]string, atOnce)
		for i := range values {
			_, _ = rng.Read(filler)
			values[i] = fmt.Sprintf("('osprey17%06d', 'merlin42%x')", from+i, filler)
		}
		mustExec(t, db, "INSERT INTO kestrels VALUES "+strings.Join(values, ","))
	}
	require.Eventually(t, func() bool {
		return len(sqltest.Query(t, db, "SHOW TABLE kestrels REGIONS").Rows) > 2
	}, patience, 50*time.Millisecond)
}

// storeFiles counts the encrypted and plaintext files of the storage engines, ignoring LOCK files.
func storeFiles(t *testing.T, dir string) (encrypted, plain int) {
	t.Helper()
	for _, part := range []string{"data", "raft"} {
		entries, err := os.ReadDir(filepath.Join(dir, "store-1", part))
		require.NoError(t, err)
		for _, e := range entries {
			switch {
			case strings.HasSuffix(e.Name(), ".enc"):
				encrypted++
			case e.Name() != "LOCK":
				plain++
			}
		}
	}
	return encrypted, plain
}

// TestSwitchEncryption enables encryption on a cluster with data, rotates the master key, and disables encryption. The data stays
// readable throughout. A wrong or missing key is rejected before any file is modified.
func TestSwitchEncryption(t *testing.T) {
	parallel(t, heavy, 5)
	dir, offset := t.TempDir(), freeOffset(t)
	check := func(p *process) {
		t.Helper()
		require.Equal(t, secretRows, sqltest.Value[int](t, p.open(t), "SELECT COUNT(*) FROM kestrels WHERE plumages LIKE 'merlin42%'"))
	}
	p := start(t, dir, "--port-offset", offset, "--config", encryptedConfig(t, "plaintext"))
	loadSecrets(t, p)
	require.Equal(t, 0, p.stop(t))
	_, before := storeFiles(t, dir)
	require.Positive(t, before)

	config := encryptedConfig(t, "aes128-gcm")
	p = start(t, dir, "--port-offset", offset, "--config", config)
	check(p)
	require.Eventually(t, func() bool { _, plain := storeFiles(t, dir); return plain == 0 }, patience, 50*time.Millisecond)
	check(p)
	require.Equal(t, 0, p.stop(t))
	stdout, stderr, code := scree(t, "encrypt", "status", "--format", "json", dir)
	require.Zero(t, code, stderr)
	row := map[string]any{}
	require.NoError(t, json.Unmarshal([]byte(stdout[:strings.IndexByte(stdout, '\n')]), &row), stdout)
	require.Equal(t, dir, row["directory"])

	other := encryptedConfig(t, "aes128-gcm")
	files := listing(t, dir)
	for _, flags := range [][]string{{}, {"--config", other}} {
		_, stderr, code := scree(t, append([]string{"playground", "--data-dir", dir, "--port-offset", offset}, flags...)...)
		require.NotZero(t, code)
		require.Contains(t, stderr, "wrong master key")
		require.Equal(t, files, listing(t, dir))
	}

	key := func(config string) string {
		text, err := os.ReadFile(config)
		require.NoError(t, err)
		_, rest, _ := strings.Cut(string(text), "path = \"")
		path, _, _ := strings.Cut(rest, "\"")
		return path
	}
	p = start(t, dir, "--port-offset", offset, "--config", encryptedConfigWith(t, "aes256-gcm", key(other), key(config)))
	check(p)
	require.Equal(t, 0, p.stop(t))
	stdout, stderr, code = scree(t, "encrypt", "cat", "--config", other, filepath.Join(dir, "scree.log"))
	require.Zero(t, code, stderr)
	require.Contains(t, stdout, "starting scree")

	p = start(t, dir, "--port-offset", offset, "--config", encryptedConfigWith(t, "plaintext", key(other), ""))
	require.Eventually(t, func() bool { encrypted, _ := storeFiles(t, dir); return encrypted == 0 }, patience, 50*time.Millisecond)
	check(p)
	require.Equal(t, 0, p.stop(t))
	require.NotEmpty(t, findSecrets(t, dir))
	require.NoError(t, os.Remove(filepath.Join(dir, "key.dict")))
	p = start(t, dir, "--port-offset", offset)
	check(p)
	require.Equal(t, 0, p.stop(t))
}

// listing returns the path, size and modification time of every file under dir.
func listing(t *testing.T, dir string) (files []string) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			files = append(files, fmt.Sprint(path, info.Size(), info.ModTime()))
		}
		return err
	}))
	return files
}
