package runner

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/bench/answer"
)

// duckDB drives one process of DuckDB's command-line program, so that its caches stay warm. Each statement is followed by a command
// that prints a random marker. The output before the marker is the result, as SQL literals. Errors go to a file, which is complete
// by then.
type duckDB struct {
	program, dir, schema string
	limit                time.Duration
	threads              int // 0: the default

	cmd      *exec.Cmd // nil unless it runs
	in       io.Writer
	out      *bufio.Reader
	messages *os.File
	marker   string
}

func (d *duckDB) file() string { return filepath.Join(d.dir, "scree-bench-copy.duckdb") }

func (d *duckDB) start(ctx context.Context) error {
	messages, err := os.Create(filepath.Join(d.dir, "duckdb.log"))
	if err != nil {
		return err
	}
	defer messages.Close()
	cmd := exec.Command(d.program, "-batch", "-init", os.DevNull, "-quote", "-separator", ",", "-noheader", d.file())
	cmd.Stderr = messages
	if d.in, err = cmd.StdinPipe(); err != nil {
		return err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if d.messages, err = os.Open(messages.Name()); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return errors.Join(err, d.messages.Close())
	}
	d.cmd, d.out, d.marker = cmd, bufio.NewReader(out), rand.Text()+"\n"
	// The program prints the warnings of its log among the rows. Old releases have no log.
	if err := d.execAll(ctx, "SET enable_logging = false"); err != nil && !errors.As(err, new(queryError)) {
		return err
	}
	setup := []string{"SET autoinstall_known_extensions = false", "SET enable_progress_bar = false",
		"SET default_null_order = 'nulls_first_on_asc_last_on_desc'",
		"CREATE SCHEMA IF NOT EXISTS " + identifier(d.schema), "USE " + identifier(d.schema)}
	if d.threads > 0 {
		setup = append(setup, fmt.Sprint("SET threads = ", d.threads))
	}
	return d.execAll(ctx, setup...)
}

// stop kills the process. Its data is temporary, and every load ends with a checkpoint.
func (d *duckDB) stop() {
	if d.cmd != nil {
		_ = d.cmd.Process.Kill() // it may have ended
		_ = d.cmd.Wait()         // it reports the signal
		d.messages.Close()
		d.cmd = nil
	}
}

func (d *duckDB) execAll(ctx context.Context, statements ...string) error {
	for _, s := range statements {
		if _, err := d.exec(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// exec runs a complete statement that prints rows or nothing.
func (d *duckDB) exec(ctx context.Context, statement string) ([]answer.Row, error) {
	text, err := d.output(ctx, statement)
	if err != nil {
		return nil, err
	}
	return parseLiterals(text)
}

// output returns what a complete statement prints. The end of ctx kills the process.
func (d *duckDB) output(ctx context.Context, statement string) (string, error) {
	if d.cmd == nil {
		return "", errors.New("DuckDB has ended")
	}
	process := d.cmd.Process
	keep := context.AfterFunc(ctx, func() { _ = process.Kill() }) // it may have ended
	_, err := io.WriteString(d.in, statement+";\n.print "+d.marker)
	var output strings.Builder
	for ended := false; err == nil && !ended; {
		var line string
		line, err = d.out.ReadString('\n')
		line, ended = strings.CutSuffix(line, d.marker) // the last line of a plan has no newline of its own
		output.WriteString(line)
	}
	messages, readErr := io.ReadAll(d.messages)
	message := errorIn(string(messages))
	switch err = errors.Join(err, readErr); {
	case !keep():
		d.stop()
		return "", context.Cause(ctx)
	case err != nil:
		d.stop()
		return "", fmt.Errorf("DuckDB has ended: %w %s", err, message)
	case message != "":
		return "", queryError{errors.New(message)}
	}
	return output.String(), nil
}

var (
	colours = regexp.MustCompile("\x1b\\[[0-9;]*m")
	// warnings matches up to an empty line, or to a line such as "Binder Error: ...".
	warnings = regexp.MustCompile(`(?ims)\A\s*warning\b.*?(\n\n|^[a-z ]*error: |\z)`)
)

// errorIn returns the error among the messages about a statement, or "" if there are only warnings.
func errorIn(messages string) string {
	messages = colours.ReplaceAllString(messages, "")
	for warnings.MatchString(messages) {
		messages = warnings.ReplaceAllString(messages, "$1")
	}
	message, _, _ := strings.Cut(strings.TrimSpace(messages), "\n\n") // the rest refers to our statement
	return message
}

// wrapQuery passes text to the table function query, which accepts a single SELECT. The program thus never reads any of it as a
// command, nor waits for the end of a string.
func wrapQuery(text string) string {
	return fmt.Sprintf("SELECT * FROM query(decode(from_hex('%x')))", text)
}

// fetch times a query. Its result has no columns, because they need another statement; see withColumns.
func (d *duckDB) fetch(ctx context.Context, text string) (*answer.Result, time.Duration, error) {
	statement, limited := wrapQuery(text), ctx
	if d.limit > 0 {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeoutCause(ctx, d.limit, errTimeout)
		defer cancel()
	}
	begin := time.Now()
	rows, err := d.exec(limited, statement)
	took := time.Since(begin)
	if errors.Is(err, errTimeout) {
		err = cmp.Or(d.start(ctx), err)
	}
	return &answer.Result{Rows: rows}, took, err
}

func (d *duckDB) query(ctx context.Context, text string) (*answer.Result, error) {
	result, _, err := d.fetch(ctx, text)
	if err != nil {
		return nil, err
	}
	return d.withColumns(ctx, text, result.Rows)
}

// withColumns completes the result of a query. It converts the rows in place: booleans become numbers, and BLOB values their bytes.
func (d *duckDB) withColumns(ctx context.Context, text string, rows []answer.Row) (*answer.Result, error) {
	columns, err := d.exec(ctx, "SELECT column_name, column_type FROM (DESCRIBE "+wrapQuery(text)+")")
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(columns, func(c answer.Row) bool { return len(c) != 2 }) ||
		slices.ContainsFunc(rows, func(row answer.Row) bool { return len(row) != len(columns) }) {
		return nil, errors.New("DuckDB printed a row with an unexpected number of values")
	}
	result := &answer.Result{Rows: rows}
	for c, column := range columns {
		result.Columns = append(result.Columns, answer.Column{Name: column[0].String, Kind: answer.KindOf(column[1].String)})
		for _, row := range rows {
			switch text := &row[c].String; column[1].String {
			case "BOOLEAN":
				*text = booleans.Replace(*text)
			case "BLOB": // printable ASCII, and \xFF for quotes, backslashes and all other bytes
				if *text, err = strconv.Unquote(`"` + *text + `"`); err != nil {
					return nil, fmt.Errorf("a BLOB of DuckDB: %w", err)
				}
			}
		}
	}
	return result, nil
}

var booleans = strings.NewReplacer("true", "1", "false", "0")

// parseLiterals reads lines of SQL literals that are separated by commas.
func parseLiterals(text string) (rows []answer.Row, err error) {
	var row answer.Row
	from, quoted := 0, false
	for i := range len(text) {
		c := text[i]
		if quoted = quoted != (c == '\''); quoted || c != ',' && c != '\n' {
			continue
		}
		value := sql.NullString{String: text[from:i], Valid: true}
		if value.String == "NULL" {
			value = sql.NullString{}
		} else if text[from] == '\'' {
			value.String = strings.ReplaceAll(text[from+1:i-1], "''", "'")
		}
		if row, from = append(row, value), i+1; c == '\n' {
			rows, row = append(rows, row), nil
		}
	}
	if from < len(text) || row != nil {
		return nil, fmt.Errorf("DuckDB printed an incomplete row: %.100q", text[from:])
	}
	return rows, nil
}
