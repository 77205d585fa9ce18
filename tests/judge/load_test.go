package judge

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
)

// loadsFile has files, how LOAD DATA was to read them, and what the judge made of them.
const loadsFile = "testdata/loads.jsonl"

// recordedLoads is the number of files that -record draws.
const recordedLoads = 192

const loadTable = "CREATE TABLE loaded (id INT AUTO_INCREMENT PRIMARY KEY, a VARCHAR(99), b VARCHAR(99), c VARCHAR(99), d VARCHAR(99), e VARCHAR(99), f VARCHAR(99))"

// loadCase is a line of the file. Texts are in Go's quotes.
type loadCase struct {
	Clauses  string   `json:"clauses"`
	File     string   `json:"file"`
	Err      uint16   `json:"err,omitempty"`
	Rows     []string `json:"rows,omitempty"`
	Warnings []int    `json:"warnings,omitempty"`
}

// load has a server read a file, and returns the rows, values in quotes with a bar between them.
func (s *server) load(ctx context.Context, clauses, file string) (c loadCase, err error) {
	c = loadCase{Clauses: clauses, File: strconv.QuoteToASCII(file)}
	mysql.RegisterReaderHandler("judged", func() io.Reader { return strings.NewReader(file) })
	_, err = s.conn.ExecContext(ctx, "LOAD DATA LOCAL INFILE 'Reader::judged' INTO TABLE loaded "+clauses+" (a, b, c, d, e, f)")
	var my *mysql.MySQLError
	if errors.As(err, &my) {
		c.Err = my.Number
		return c, nil
	}
	if err != nil {
		return c, err
	}
	if c.Warnings, err = s.warned(ctx); err != nil {
		return c, err
	}
	rows, err := s.rows(ctx, "SELECT id, CONCAT_WS('|', QUOTE(a), QUOTE(b), QUOTE(c), QUOTE(d), QUOTE(e), QUOTE(f)) FROM loaded")
	if err != nil {
		return c, err
	}
	ids := make([]int, 0, len(rows))
	for id := range rows {
		n, err := strconv.Atoi(id)
		if err != nil {
			return c, err
		}
		ids = append(ids, n)
	}
	slices.Sort(ids)
	for _, id := range ids {
		c.Rows = append(c.Rows, strconv.QuoteToASCII(rows[strconv.Itoa(id)].text))
	}
	return c, s.exec(ctx, "DELETE FROM loaded")
}

// TestLoads compares what LOAD DATA makes of files of all kinds with what the judge made of them.
func TestLoads(t *testing.T) {
	ctx := context.Background()
	if *record {
		recordLoads(ctx, t)
	}
	file, err := os.Open(loadsFile)
	require.NoError(t, err)
	defer file.Close()
	ours := openOurs(t)
	setup(ctx, t, ours, []string{loadTable})
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		var want loadCase
		require.NoError(t, json.Unmarshal(lines.Bytes(), &want))
		text, err := strconv.Unquote(want.File)
		require.NoError(t, err)
		got, err := ours.load(ctx, want.Clauses, text)
		require.NoError(t, err)
		// MySQL does not warn of too many fields in a last line without an end.
		got.Warnings = slices.DeleteFunc(got.Warnings, func(code int) bool { return code == tooManyFields })
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s\n%s\nours:  %d %v %v\njudge: %d %v %v", want.Clauses, want.File, got.Err, got.Rows, got.Warnings, want.Err, want.Rows, want.Warnings)
		}
	}
	require.NoError(t, lines.Err())
}

func recordLoads(ctx context.Context, t *testing.T) {
	require.NotEmpty(t, *judgeDSN, "needs -judge")
	judge := open(t, "judge", *judgeDSN)
	setup(ctx, t, judge, []string{loadTable})
	file, err := os.Create(loadsFile)
	require.NoError(t, err)
	out := json.NewEncoder(file)
	out.SetEscapeHTML(false)
	r := rand.New(rand.NewPCG(*seed, 3))
	for range recordedLoads {
		f := drawLoadFormat(r)
		text := f.file(r)
		c, err := judge.load(ctx, f.clauses(), text)
		require.NoError(t, err)
		if !slices.Contains(c.Warnings, tooManyFields) {
			require.NoError(t, out.Encode(c))
		}
	}
	require.NoError(t, file.Close())
}

// tooManyFields is the warning about a line with more fields than columns. MySQL looks for its end without regard to quotes, we with.
const tooManyFields = 1262

// loadFormat is drawn from what people write, and from what is odd.
type loadFormat struct {
	fieldEnd, enclosed, escaped, lineStart, lineEnd string
	ignore                                          int
}

func drawLoadFormat(r *rand.Rand) loadFormat {
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	f := loadFormat{
		fieldEnd:  pick(",", "\t", ",", ";", "|", "||", "ab"),
		enclosed:  pick("", `"`, `"`, "'"),
		escaped:   pick(`\`, `\`, "", `"`, "!"),
		lineStart: pick("", "", "", "", ">>", "xax"),
		lineEnd:   pick("\n", "\n", "\r\n", "\r\n", "\r", "|\n", "||", "bc", "", ","),
	}
	if r.IntN(4) == 0 && f.lineEnd != "" && f.lineEnd != f.fieldEnd {
		f.ignore = r.IntN(3)
	}
	return f
}

func (f loadFormat) clauses() string {
	quote := func(s string) string {
		return "'" + strings.NewReplacer(`\`, `\\`, "'", "''", "\n", `\n`, "\r", `\r`, "\t", `\t`).Replace(s) + "'"
	}
	s := "FIELDS TERMINATED BY " + quote(f.fieldEnd) + " OPTIONALLY ENCLOSED BY " + quote(f.enclosed) + " ESCAPED BY " + quote(f.escaped) + " LINES"
	if f.lineStart != "" {
		s += " STARTING BY " + quote(f.lineStart)
	}
	s += " TERMINATED BY " + quote(f.lineEnd)
	if f.ignore > 0 {
		s += fmt.Sprintf(" IGNORE %d LINES", f.ignore)
	}
	return s
}

// file draws a text that has all that means something in the format, in any order, but for three things in which we differ from
// MySQL on purpose: behind a last separator it finds no field, unless an end of line follows; quotes around the last field stay if they
// are the escape character, too; and quotes go on into the next line where \r\n stands behind them, and \n ends lines.
func (f loadFormat) file(r *rand.Rand) string {
	pieces := []string{f.fieldEnd, f.fieldEnd, f.fieldEnd, f.lineEnd, f.lineEnd, f.enclosed, f.enclosed, f.escaped, f.lineStart + "a", "N", "NULL", "a", "b", "c", " ", "\n", "x1"}
	if f.lineEnd != "\n" {
		pieces = append(pieces, "\r", "\r\n")
	}
	if f.enclosed != "" {
		q := f.enclosed
		pieces = append(pieces, q+"a"+q, q+"NULL"+q, q+"b"+f.fieldEnd+q+q+q, q+f.escaped+"N"+q, f.fieldEnd+q, q+f.fieldEnd, q+f.lineEnd)
	}
	var b strings.Builder
	for range 1 + r.IntN(14) {
		b.WriteString(f.lineStart)
		for range 1 + r.IntN(4) {
			b.WriteString(pieces[r.IntN(len(pieces))])
		}
	}
	if strings.HasSuffix(b.String(), f.fieldEnd) || f.escaped == f.enclosed {
		b.WriteString("a")
	}
	return b.String()
}
