package binlog

import (
	"bufio"
	"bytes"
	"context"
	"encoding/hex"
	"flag"
	"fmt"
	"iter"
	"math"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	_ "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// record is the address of a MySQL server with binlog_row_metadata = FULL. If it is set, TestEvents records its expected events
// from that server.
var record = flag.String("record", "", "address of a MySQL server from which to regenerate testdata/events.txt")

const recordedEvents = "testdata/events.txt"

// insertCase is a table definition and one inserted row. MySQL gets the row as SQL, and the Writer gets it as datums.
type insertCase struct {
	columns string
	values  string
	row     []datum.Datum
}

func oneColumn(typ, val string, d datum.Datum) insertCase {
	return insertCase{"v " + typ, val, []datum.Datum{d}}
}

func text(s string) datum.Datum { return datum.NewString(s) }

func decimal(t *testing.T, s string) datum.Datum {
	d, _, err := value.ParseDecimal([]byte(s))
	require.NoError(t, err)
	return datum.NewDecimal(d)
}

func document(t *testing.T, s string) datum.Datum {
	b, err := value.ParseJSON([]byte(s))
	require.NoError(t, err)
	return datum.NewJSON(b)
}

func datetime(year, month, day, hour, minute, second, micro int) datum.Datum {
	return datum.NewTime(value.MakeTime(year, month, day, hour, minute, second, micro))
}

func duration(neg bool, h, m, s, us int64) datum.Datum {
	return datum.NewDuration(value.MakeDuration(neg, h, m, s, us))
}

func insertCases(t *testing.T) []insertCase {
	long := strings.Repeat("0123456789", 7000)
	list := []insertCase{
		oneColumn("TINYINT", "-5", datum.NewInt64(-5)),
		oneColumn("SMALLINT UNSIGNED", "65535", datum.NewUint64(65535)),
		oneColumn("MEDIUMINT", "-8388608", datum.NewInt64(-8388608)),
		oneColumn("INT UNSIGNED NOT NULL", "4000000000", datum.NewUint64(4000000000)),
		oneColumn("BIGINT UNSIGNED", "18446744073709551615", datum.NewUint64(math.MaxUint64)),
		oneColumn("FLOAT", "1.1", datum.NewFloat64(1.1)),
		oneColumn("DOUBLE", "-2.25", datum.NewFloat64(-2.25)),
		oneColumn("DECIMAL(20,5)", "-12345.678", decimal(t, "-12345.678")),
		oneColumn("DECIMAL(65,30)", "1234567890.123456789", decimal(t, "1234567890.123456789")),
		oneColumn("DECIMAL(3)", "999", decimal(t, "999")),
		oneColumn("YEAR", "2026", datum.NewInt64(2026)),
		oneColumn("YEAR", "0", datum.NewInt64(0)),
		oneColumn("DATE", "'2026-12-22'", datetime(2026, 12, 22, 0, 0, 0, 0)),
		oneColumn("TIME", "'-12:34:56'", duration(true, 12, 34, 56, 0)),
		oneColumn("TIME(1)", "'-00:00:00.1'", duration(true, 0, 0, 0, 100000)),
		oneColumn("TIME(3)", "'-838:59:58.999'", duration(true, 838, 59, 58, 999000)),
		oneColumn("TIME(6)", "'-00:00:00.000001'", duration(true, 0, 0, 0, 1)),
		oneColumn("TIME(6)", "'01:02:03.000001'", duration(false, 1, 2, 3, 1)),
		oneColumn("DATETIME", "'2026-01-02 03:04:05'", datetime(2026, 1, 2, 3, 4, 5, 0)),
		oneColumn("DATETIME(2)", "'2026-01-02 03:04:05.67'", datetime(2026, 1, 2, 3, 4, 5, 670000)),
		oneColumn("DATETIME(6)", "'9999-12-31 23:59:59.999999'", datetime(9999, 12, 31, 23, 59, 59, 999999)),
		oneColumn("TIMESTAMP NULL", "'2026-01-02 03:04:05'", datetime(2026, 1, 2, 3, 4, 5, 0)),
		oneColumn("TIMESTAMP(5) NULL", "'2026-01-02 03:04:05.12345'", datetime(2026, 1, 2, 3, 4, 5, 123450)),
		oneColumn("BIT(1)", "1", datum.NewUint64(1)),
		oneColumn("BIT(17)", "87381", datum.NewUint64(87381)),
		oneColumn("BIT(64)", "0xffeeddccbbaa9988", datum.NewUint64(0xffeeddccbbaa9988)),
		oneColumn("ENUM('a','bü','c')", "'bü'", datum.NewUint64(2)),
		oneColumn("ENUM('a','ü') CHARACTER SET latin1 COLLATE latin1_bin", "'ü'", datum.NewUint64(2)),
		oneColumn("SET('x','y','z')", "'x,z'", datum.NewUint64(5)),
		oneColumn("SET('1','2','3','4','5','6','7','8','9','10','11','12','13','14','15','16','17')", "'17'", datum.NewUint64(1<<16)),
		oneColumn("CHAR(10)", "'ab'", text("ab")),
		oneColumn("CHAR(255)", "'ab'", text("ab")),
		oneColumn("BINARY(10)", "'ab'", text("ab\x00\x00\x00\x00\x00\x00\x00\x00")),
		oneColumn("VARCHAR(20)", "'vé '", text("vé ")),
		oneColumn("VARCHAR(300)", "'long'", text("long")),
		oneColumn("VARCHAR(20) CHARACTER SET latin1 COLLATE latin1_bin", "'lät'", text("lät")),
		oneColumn("VARBINARY(300)", "0x62696e00", text("bin\x00")),
		oneColumn("TINYBLOB", "'tb'", text("tb")),
		oneColumn("BLOB", "'bl'", text("bl")),
		oneColumn("MEDIUMTEXT", "'€'", text("€")),
		oneColumn("LONGTEXT", "'lt'", text("lt")),
		oneColumn("INT", "NULL", datum.Datum{}),
		{
			"a INT, b VARCHAR(10), c VARCHAR(10) COLLATE utf8mb4_general_ci, " +
				"d VARCHAR(5) COLLATE utf8mb4_unicode_ci, e ENUM('1') COLLATE utf8mb4_general_ci, " +
				"f SET('2'), PRIMARY KEY (c, a)", "1, NULL, 'x', 'y', '1', '2'",
			[]datum.Datum{datum.NewInt64(1), {}, text("x"), text("y"), datum.NewUint64(1), datum.NewUint64(1)},
		},
		{
			"a TEXT, b VARCHAR(10), c TEXT, d TEXT, e BLOB, g INT, h INT, PRIMARY KEY (b(3), g)", "'1', '2', '3', '4', '5', 6, 7",
			[]datum.Datum{text("1"), text("2"), text("3"), text("4"), text("5"), datum.NewInt64(6), datum.NewInt64(7)},
		},
	}
	for _, doc := range []string{
		`null`, `true`, `"text"`, `-70000`, `2.5`, `[]`, `{}`,
		`[1,2.5,"x",null,true,{"b":-70000}]`, `{"bb":1,"a":[-1,65536],"ccc":{"d":"e"}}`,
		`["` + long + `",-1,-70000,70000,{"k":[1]}]`,
	} {
		list = append(list, oneColumn("JSON", "'"+doc+"'", document(t, doc)))
	}
	return append(list, oneColumn("JSON", "CAST(CAST('2026-01-02 03:04:05.6' AS DATETIME(6)) AS JSON)",
		datum.NewJSON(value.JSONFromTime(value.MakeTime(2026, 1, 2, 3, 4, 5, 600000), 12, 6))),
		oneColumn("JSON", "CAST(CAST('-01:02:03' AS TIME) AS JSON)",
			datum.NewJSON(value.JSONFromDuration(value.MakeDuration(true, 1, 2, 3, 0), 0))),
		oneColumn("JSON", "CAST(1.50 AS JSON)", datum.NewJSON(value.JSONFromDecimal(decimal(t, "1.50").Decimal()))))
}

func (l insertCase) create() string {
	return "CREATE TABLE log.t (" + l.columns + ") COLLATE utf8mb4_bin"
}

// TestEvents compares the events of inserted rows, byte for byte, with those of MySQL 9.7.
func TestEvents(t *testing.T) {
	tables := insertCases(t)
	if *record != "" {
		recordEvents(t, tables)
	}
	file, err := os.Open(recordedEvents)
	require.NoError(t, err)
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<20)
	for _, l := range tables {
		for i, e := range eventsOf(t, l) {
			require.True(t, lines.Scan())
			require.Equal(t, lines.Text(), hex.EncodeToString(e), "event %d of %s with %.100s", i, l.columns, l.values)
		}
	}
	require.False(t, lines.Scan())
}

// eventsOf returns the bodies of the TABLE_MAP and WRITE_ROWS events for the insert.
func eventsOf(t *testing.T, l insertCase) (events [][]byte) {
	w := Writer{}
	tx := insertTxn(buildTable(t, l.create()), l.row)
	size, err := w.Size(t.Context(), tx)
	require.NoError(t, err)
	tx.End.Offset = size
	require.NoError(t, w.Write(t.Context(), tx, func(e []byte) error {
		events = append(events, bytes.Clone(e))
		return nil
	}))
	require.Len(t, events, 5)
	return [][]byte{bodyOf(events[2]), bodyOf(events[3])}
}

// bodyOf returns an event without its header, table ID and checksum.
func bodyOf(event []byte) []byte { return event[headerSize+6 : len(event)-checksumSize] }

func insertTxn(table *schema.Table, rows ...[]datum.Datum) *changes.Transaction {
	return &changes.Transaction{Seq: 1, Rows: func(context.Context) iter.Seq2[*changes.Row, error] {
		return func(yield func(*changes.Row, error) bool) {
			for _, row := range rows {
				if !yield(&changes.Row{Table: table, After: row}, nil) {
					return
				}
			}
		}
	}}
}

func buildTable(t *testing.T, create string) *schema.Table {
	stmt, err := parser.New().ParseOneStmt(create, "", "")
	require.NoError(t, err)
	db := &schema.Database{ID: 1, Name: "log", Charset: schema.DefaultCharset, Collate: schema.DefaultCollate}
	table, _, err := schema.BuildTable(t.Context(), db, stmt.(*ast.CreateTableStmt), nil)
	require.NoError(t, err)
	return table
}

// recordEvents inserts the same rows into MySQL and saves the events that it logs.
func recordEvents(t *testing.T, tables []insertCase) {
	c, err := client.Connect(*record, "root", "", "")
	require.NoError(t, err)
	run := func(sql string) {
		_, err := c.Execute(sql)
		require.NoErrorf(t, err, "%.200s", sql)
	}
	for _, sql := range []string{
		"DROP DATABASE IF EXISTS log", "CREATE DATABASE log", "SET time_zone = '+00:00'",
		"SET foreign_key_checks = 0", "SET NAMES utf8mb4",
		"FLUSH BINARY LOGS",
	} {
		run(sql)
	}
	at, err := c.Execute("SHOW BINARY LOG STATUS")
	require.NoError(t, err)
	name, _ := at.GetString(0, 0)
	for _, l := range tables {
		run(l.create())
		run("INSERT INTO log.t VALUES (" + l.values + ")")
		run("DROP TABLE log.t")
	}
	host, port, _ := strings.Cut(*record, ":")
	cfg := replication.BinlogSyncerConfig{ServerID: 4711, Host: host, User: "root", RawModeEnabled: false}
	_, err = fmt.Sscan(port, &cfg.Port)
	require.NoError(t, err)
	syncer := replication.NewBinlogSyncer(cfg)
	defer syncer.Close()
	events, err := syncer.StartSync(mysql.Position{Name: name, Pos: 4})
	require.NoError(t, err)
	var out bytes.Buffer
	for n := 0; n < 2*len(tables); {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		e, err := events.GetEvent(ctx)
		cancel()
		require.NoError(t, err)
		if typ := e.Header.EventType; typ == replication.TABLE_MAP_EVENT || typ == replication.WRITE_ROWS_EVENTv2 {
			fmt.Fprintln(&out, hex.EncodeToString(bodyOf(e.RawData)))
			n++
		}
	}
	require.NoError(t, os.WriteFile(recordedEvents, out.Bytes(), 0o644))
}
