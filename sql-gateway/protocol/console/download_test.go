package console_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/stretchr/testify/require"
)

type object = map[string]any

func marshal(t *testing.T, v any) string {
	text, err := json.Marshal(v)
	require.NoError(t, err)
	return string(text)
}

// download is a download that has been started.
type download struct {
	t      *testing.T
	link   string
	status *json.Decoder
}

func postDownload(t *testing.T, request object) *download {
	t.Helper()
	request["db"] = "test"
	r, err := http.NewRequest(http.MethodPost, open.URL+"/api/download", strings.NewReader(marshal(t, request)))
	require.NoError(t, err)
	r.Header.Set("X-Scree-Console", "1")
	resp, err := open.Client().Do(r)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, resp.Body.Close()) })
	return &download{t: t, status: json.NewDecoder(resp.Body)}
}

func startDownload(t *testing.T, request object) *download {
	t.Helper()
	d := postDownload(t, request)
	first := d.next()
	require.Contains(t, first, "link")
	d.link = open.URL + first["link"].(string)
	return d
}

// next returns the next line of the status.
func (d *download) next() (line object) {
	require.NoError(d.t, d.status.Decode(&line))
	return line
}

func (d *download) get() *http.Response {
	resp, err := open.Client().Get(d.link)
	require.NoError(d.t, err)
	d.t.Cleanup(func() { require.NoError(d.t, resp.Body.Close()) })
	return resp
}

// complete returns the file of a download that must succeed with the given number of rows.
func (d *download) complete(rows int) string {
	content, err := io.ReadAll(d.get().Body)
	require.Equal(d.t, object{"rows": float64(rows)}, d.next())
	require.NoError(d.t, err)
	return string(content)
}

const numbers = "WITH RECURSIVE d (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM d WHERE n < 200) "

func TestDownloadHasAllRows(t *testing.T) {
	const query = numbers + "SELECT '=1+1' AS '@a', CAST(-a.n AS DECIMAL(50,1)) AS b FROM d a, d b ORDER BY b"
	d := startDownload(t, object{"format": "csv", "sql": query})
	csv := d.complete(40_000)
	require.True(t, strings.HasPrefix(csv, "'@a,b\n'=1+1,-200.0\n"), csv[:50])
	require.Equal(t, 40_001, strings.Count(csv, "\n"))
	require.Equal(t, http.StatusNotFound, d.get().StatusCode, "a link is valid once")

	parquet := startDownload(t, object{"format": "parquet", "sql": query, "decimal128": true}).complete(40_000)
	r, err := file.NewParquetReader(bytes.NewReader([]byte(parquet)))
	require.NoError(t, err)
	require.EqualValues(t, 40_000, r.NumRows())
	require.Equal(t, "Decimal(precision=38, scale=1)", r.MetaData().Schema.Column(1).LogicalType().String())
}

// Rows that the page has are converted without running anything, to the same bytes.
func TestDownloadOfShownRows(t *testing.T) {
	const query = "SELECT 18446744073709551615 AS u, -1.50 AS d, '' AS e, NULL AS n, '-x' AS s, DATE '2024-02-29' AS t, x'41' AS b"
	_, line := ask(t, open, "/api/script", marshal(t, object{"sql": query, "detailed": true}), nil)
	var shown object
	require.NoError(t, json.Unmarshal([]byte(line), &shown))
	for _, format := range []string{"csv", "json", "parquet"} {
		require.Equal(t, startDownload(t, object{"format": format, "sql": query}).complete(1),
			startDownload(t, object{"format": format, "columns": shown["columns"], "rows": shown["rows"]}).complete(1), format)
	}
}

func TestDownloadFailsVisibly(t *testing.T) {
	for format, query := range map[string]string{
		"csv":     numbers + "SELECT n FROM (SELECT a.n FROM d a, d b) x UNION ALL SELECT n + 9223372036854775807 FROM d",
		"parquet": "SELECT CAST('100:00:00' AS TIME)",
	} {
		d := startDownload(t, object{"format": format, "sql": query})
		_, err := io.ReadAll(d.get().Body)
		require.ErrorIs(t, err, io.ErrUnexpectedEOF, format)
		require.Contains(t, d.next(), "error", format)
	}
}

// A result without end streams, and its query ends with the download.
func TestDownloadCancelled(t *testing.T) {
	d := startDownload(t, object{"format": "json", "sql": "/* endless */" + numbers + "SELECT a.n FROM d a, d b, d c, d e, d f"})
	body := d.get().Body
	_, err := io.CopyN(io.Discard, body, 1<<20)
	require.NoError(t, err)
	require.NoError(t, body.Close())
	require.Contains(t, d.next(), "error")
	require.Eventually(t, func() bool {
		return len(run(t, "SELECT id FROM information_schema.processlist WHERE info LIKE '/* endless%'", 0).Rows) == 0
	}, time.Minute, 5*time.Millisecond)
}

func TestDownloadDoesNotWrite(t *testing.T) {
	run(t, "CREATE TABLE download_log (a INT)", 0)
	run(t, "CREATE FUNCTION download_logs() RETURNS INT DETERMINISTIC BEGIN INSERT INTO download_log VALUES (1); RETURN 1; END", 0)
	run(t, "CREATE PROCEDURE download_call() SELECT download_logs()", 0)
	run(t, "INSERT INTO download_log VALUES (0)", 0)
	for _, script := range [][]string{
		{"INSERT INTO download_log VALUES (2)"},
		{"CALL download_call()"},
		{"SELECT download_logs()"},
		{"WITH x AS (SELECT 1) DELETE FROM download_log"},
		{"SELECT 1 INTO @a"},
		{"SET @a = download_logs()", "SELECT @a"},
		{"SET @@session.transaction_read_only = 0", "SET @a = download_logs()", "SELECT @a"},
		{"SET GLOBAL max_connections = 77", "SELECT 1"},
		{"BEGIN", "DELETE FROM download_log", "SELECT * FROM download_log"},
		{"CREATE TEMPORARY TABLE download_log (a INT)", "SELECT * FROM download_log"},
		{"SELECT @a := 1", "SELECT @a"},
		{"SELECT LAST_INSERT_ID()"},
	} {
		last := len(script) - 1
		request := object{"format": "csv", "db": "test", "sql": script[last], "earlier": script[:last]}
		require.NotContains(t, attemptDownload(t, request), "rows", script)
	}
	earlier := []string{"INSERT INTO download_log VALUES (3)", "SET @a := 7", "USE mysql"}
	require.Equal(t, "row_count,db\n7,mysql\n",
		startDownload(t, object{"format": "csv", "sql": "SELECT @a row_count, DATABASE() db", "earlier": earlier}).complete(1))
	require.Equal(t, []string{"0"}, run(t, "SELECT * FROM download_log", 0).values())
}

// attemptDownload returns the last line of the status of a download, which may fail before or after it has a link.
func attemptDownload(t *testing.T, request object) object {
	d := postDownload(t, request)
	line := d.next()
	if link, ok := line["link"].(string); ok {
		d.link = open.URL + link
		d.get()
		return d.next()
	}
	return line
}

// Only a detailed answer has the additions for the SQL page.
func TestDetailedScript(t *testing.T) {
	const script = "SELECT 1.50, x'ff'; EXPLAIN SELECT COUNT(*) n FROM mysql.user ORDER BY n; BEGIN; SELECT 1; EXPLAIN SELECT FROM"
	_, plain := ask(t, open, "/api/script", marshal(t, object{"sql": script}), nil)
	_, detailed := ask(t, open, "/api/script", marshal(t, object{"sql": script, "detailed": true}), nil)
	for _, addition := range []string{`"precision":3,"scale":2`, `"inexact":true`, `"not_repeatable":`, `\u003en"`} {
		require.NotContains(t, plain, addition)
		require.Equal(t, 1, strings.Count(detailed, addition), "%s in %s", addition, detailed)
	}
	syntaxError := func(lines string) string { return lines[strings.Index(lines, `"error"`):] }
	require.Equal(t, syntaxError(plain), syntaxError(detailed))
}

func TestDownloadReportsWarnings(t *testing.T) {
	d := startDownload(t, object{"format": "csv", "sql": "SELECT CAST('1x' AS SIGNED) AS n"})
	content, err := io.ReadAll(d.get().Body)
	require.NoError(t, err)
	require.Equal(t, "n\n1\n", string(content))
	require.Contains(t, marshal(t, d.next()["warnings"]), "Truncated incorrect INTEGER value")
}

// A download has floats without display rounding, and the page learns that the rows it shows are no substitute.
func TestDownloadHasExactFloats(t *testing.T) {
	const query = "SELECT PI() AS p"
	require.Equal(t, "p\n3.141592653589793\n", startDownload(t, object{"format": "csv", "sql": query}).complete(1))
	require.Contains(t, startDownload(t, object{"format": "json", "sql": query}).complete(1), `{"p":3.141592653589793}`)
	_, shown := ask(t, open, "/api/script", marshal(t, object{"sql": query + "; SELECT 1e0 / 3", "detailed": true}), nil)
	require.Contains(t, shown, `"3.141593"`)
	require.Equal(t, 1, strings.Count(shown, `"rounded":true`), shown)
}
