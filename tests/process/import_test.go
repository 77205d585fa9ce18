package process

import (
	"bytes"
	"compress/gzip"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
)

// TestImport checks that scree import infers the format and schema of a file. An existing table is changed only with --append or
// --replace, and a failed import leaves nothing behind.
func TestImport(t *testing.T) {
	parallel(t, light, 1)
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t))
	file := filepath.Join(t.TempDir(), "Staff 2026.csv")
	write := func(text string) { require.NoError(t, os.WriteFile(file, []byte(text), 0o600)) }
	host, port, err := net.SplitHostPort(p.mysql)
	require.NoError(t, err)
	load := func(flags ...string) (stderr string, code int) {
		_, stderr, code = scree(t, append([]string{"import", "--host", host, "--port", port, "-D", "firm", file}, flags...)...)
		return stderr, code
	}
	const query = "SELECT id, name, born, pay FROM firm.staff_2026"

	write("\xef\xbb\xbfid;name;born;pay\r\n1;\"Ann\tMüller\";31.12.1990;1.234,50\r\n2;C:\\new;28.2.1985;-7,25\r\n")
	stderr, code := load()
	require.Zero(t, code, stderr)
	require.Equal(t, "id\tname\tborn\tpay\n1\tAnn\\tMüller\t1990-12-31\t1234.50\n2\tC:\\\\new\t1985-02-28\t-7.25\n",
		queryShell(t, p, query))

	stderr, code = load()
	require.NotZero(t, code)
	require.Contains(t, stderr, "--append")
	stderr, code = load("--append")
	require.NotZero(t, code)
	require.Contains(t, stderr, "Duplicate entry '1'")
	write("born,id,name\n1970-01-01,3,Eve\n")
	stderr, code = load("--append")
	require.Zero(t, code, stderr)
	require.Equal(t, "id\tname\n1\tAnn\\tMüller\n2\tC:\\\\new\n3\tEve\n",
		queryShell(t, p, "SELECT id, name FROM firm.staff_2026 ORDER BY id"))

	write("id,born,name,pay\n4,03/04/2026,Dan,0\n")
	stderr, code = load("--replace")
	require.NotZero(t, code)
	require.Contains(t, stderr, "--date-order dmy")
	stderr, code = load("--replace", "--date-order", "dmy")
	require.Zero(t, code, stderr)
	require.Equal(t, "id\tname\tborn\tpay\n4\tDan\t2026-04-03\t0\n", queryShell(t, p, query))
	write("id,name\n1,Ann\n2,Bob,jr.\n")
	rejects := filepath.Join(t.TempDir(), "rejects.csv")
	stderr, code = load("--replace", "--rejects", file)
	require.NotZero(t, code)
	require.Contains(t, stderr, "is not a file of rejected rows")
	for _, mode := range []string{"--dry-run", "--replace"} {
		stderr, code = load(mode, "--rejects", rejects)
		require.Zero(t, code, stderr)
	}
	require.Equal(t, "name\nAnn\n", queryShell(t, p, "SELECT name FROM firm.staff_2026"))
	rejected, err := os.ReadFile(rejects)
	require.NoError(t, err)
	require.Contains(t, string(rejected), `,3,"line 3 has 3 cells, but there are 2 columns","2,Bob,jr."`)
	long := strings.Repeat("n", 64)
	for _, mode := range []string{"--replace", "--replace", "--append"} {
		write("name\nEve\n")
		stderr, code = load(mode, "--table", long)
		require.Zero(t, code, stderr)
	}
	require.Equal(t, "Tables_in_firm\n"+long+"\nstaff_2026\n", queryShell(t, p, "SHOW TABLES FROM firm"))
}

// TestImportDump loads a compressed dump in UTF-16, with a trigger.
func TestImportDump(t *testing.T) {
	parallel(t, light, 1)
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t))
	const dump = "DROP TABLE IF EXISTS `t`;\nCREATE TABLE t (v VARCHAR(20));\nDELIMITER ;;\n" +
		"/*!50003 CREATE TRIGGER tr BEFORE INSERT ON t FOR EACH ROW BEGIN SET NEW.v = CONCAT(NEW.v, ';'); END */;;\nDELIMITER ;\n" +
		"INSERT INTO t VALUES ('ü');\nSELECT * FROM missing;\n"
	path := filepath.Join(t.TempDir(), "Dump.SQL.gz")
	write := func(text string) {
		wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
		require.NoError(t, err)
		var packed bytes.Buffer
		z := gzip.NewWriter(&packed)
		_, err = z.Write([]byte(wide))
		require.NoError(t, errors.Join(err, z.Close(), os.WriteFile(path, packed.Bytes(), 0o600)))
	}
	host, port, err := net.SplitHostPort(p.mysql)
	require.NoError(t, err)
	write(dump)
	_, stderr, code := scree(t, "import", "--host", host, "--port", port, "-D", "old", path)
	require.NotZero(t, code)
	require.Contains(t, stderr, "Dump.SQL.gz: ERROR 1146 (42S02) at line 7: ")
	require.Contains(t, stderr, "stopped after 4 of its statements had run in database old")
	write("DROP DATABASE old;")
	_, stderr, code = scree(t, "import", "--host", host, "--port", port, "-D", "scratch", path)
	require.NotZero(t, code)
	require.Contains(t, stderr, "line 1 changes database old, but --database is scratch")
	const databases = "SELECT schema_name n FROM information_schema.schemata WHERE schema_name IN ('old', 'scratch')"
	require.Equal(t, "n\nold\n", queryShell(t, p, databases))
	stdout, stderr, code := scree(t, "import", "--host", host, "--port", port, path)
	require.Zero(t, code, stderr)
	require.Regexp(t, `ran in database old in .*\n.* ran DROP for database old\n`, stdout)
	write(strings.TrimSuffix(dump, "SELECT * FROM missing;\n"))
	_, stderr, code = scree(t, "import", "--host", host, "--port", port, "-D", "old", path)
	require.Zero(t, code, stderr)
	require.Equal(t, "v\nü;\n", queryShell(t, p, "SELECT v FROM old.t"))
	_, stderr, code = scree(t, "import", "--port", port, "--append", path)
	require.NotZero(t, code)
	require.Contains(t, stderr, "--append applies to data files")
}
