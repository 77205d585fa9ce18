package console

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"time"

	"github.com/scree-db/scree/codec/arrowtype"
	"github.com/scree-db/scree/internal/files/export"
)

// A download takes two requests, because a browser streams to a file only what it navigates to, and a navigation cannot have the
// guard's header. POST /api/download starts the query and sends a link, which is secret and valid once. The GET of that link
// receives the file, and the POST ends with the outcome.

const (
	// linkLifetime is how long a download waits for the request of its link.
	linkLifetime = 30 * time.Second
	// downloadRequestMax leaves room for an answer that the page sends back, with JSON's escapes.
	downloadRequestMax = 8 * answerBytesMax
)

// downloadRequest is the body of /api/download.
type downloadRequest struct {
	Format     string `json:"format"`
	Name       string `json:"name"` // of the file, without the extension
	Decimal128 *bool  `json:"decimal128"`
	// SQL is run in DB. Earlier are the statements that preceded it in its session.
	SQL     string   `json:"sql"`
	DB      string   `json:"db"`
	Earlier []string `json:"earlier"`
	// Columns and Rows are a result that the page already has. If they are set, nothing is run.
	Columns []column    `json:"columns"`
	Rows    [][]*string `json:"rows"`
}

// downloadStatus is a line of the response to /api/download.
type downloadStatus struct {
	Link  string   `json:"link,omitempty"`
	Rows  *int64   `json:"rows,omitempty"` // the file is complete
	Error *problem `json:"error,omitempty"`
	// Warnings are those of the statement and of the file, with Rows.
	Warnings []warning `json:"warnings,omitempty"`
}

var downloadFormats = map[string]struct {
	contentType string
	writer      func(out *bufio.Writer, parquet export.ParquetOptions) export.Writer
}{
	"csv": {"text/csv; charset=utf-8", func(out *bufio.Writer, _ export.ParquetOptions) export.Writer {
		return export.NewCSV(out, export.CSVOptions{Spreadsheet: true})
	}},
	"json":    {"application/json", func(out *bufio.Writer, _ export.ParquetOptions) export.Writer { return export.NewJSON(out) }},
	"parquet": {"application/vnd.apache.parquet", export.NewParquet},
}

// receiver is the request of a link. Its handler leaves w to the download until done receives the outcome.
type receiver struct {
	ctx  context.Context
	w    http.ResponseWriter
	done chan error
}

func (c *Console) download(w http.ResponseWriter, r *http.Request) {
	q := new(downloadRequest)
	if err := json.NewDecoder(io.LimitReader(r.Body, downloadRequestMax)).Decode(q); err != nil {
		c.fail(w, fmt.Errorf("%w: %w", errBadRequest, err))
		return
	}
	if _, known := downloadFormats[q.Format]; !known {
		c.fail(w, fmt.Errorf("%w: unknown format %q: want csv, json or parquet", errBadRequest, q.Format))
		return
	}
	open := c.queriedRows
	if len(q.Columns) > 0 {
		open = c.givenRows
	}
	source, err := open(r, q)
	if err != nil {
		c.fail(w, err)
		return
	}
	defer source.close()
	w.Header().Set("Content-Type", "application/x-ndjson")
	report := func(s downloadStatus) error {
		return errors.Join(json.NewEncoder(w).Encode(s), http.NewResponseController(w).Flush())
	}
	var outcome downloadStatus
	if n, err := c.deliver(r.Context(), q, source, report); err != nil {
		p, _ := problemOf(err)
		outcome.Error = &p
	} else {
		outcome.Rows, outcome.Warnings = &n, source.warnings
	}
	if err := report(outcome); err != nil {
		c.log.Debug("write console response", "err", err)
	}
}

// deliver reports a link, and writes the file to its request. From then on the download does not depend on ctx, so that the user
// can close the page.
func (c *Console) deliver(
	ctx context.Context, q *downloadRequest, source *rowSource, report func(downloadStatus) error,
) (rows int64, err error) {
	ticket, receivers := rand.Text(), make(chan receiver, 1)
	c.links.Store(ticket, receivers)
	if err = report(downloadStatus{Link: "/download/" + ticket}); err == nil {
		ctx, cancel := context.WithTimeoutCause(ctx, linkLifetime, errors.New("the browser did not start the download"))
		defer cancel()
		select {
		case to := <-receivers:
			return writeDownload(to, q, source)
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	if _, unclaimed := c.links.LoadAndDelete(ticket); unclaimed {
		return 0, err
	}
	return writeDownload(<-receivers, q, source)
}

// receiveDownload serves the link of a download.
func (c *Console) receiveDownload(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodHead { // must not use up the link
		w.Header().Set("Allow", http.MethodGet)
		w.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	receivers, found := c.links.LoadAndDelete(r.PathValue("ticket"))
	if !found {
		http.Error(w, "the link has been used or has expired", http.StatusNotFound)
		return
	}
	to := receiver{r.Context(), w, make(chan error, 1)}
	receivers.(chan receiver) <- to
	if err := <-to.done; err != nil {
		panic(http.ErrAbortHandler) // breaks the connection, so that the client does not accept a part as the file
	}
}

func writeDownload(to receiver, q *downloadRequest, source *rowSource) (n int64, err error) {
	outcome := errors.New("panic")
	defer func() { to.done <- outcome }()
	defer context.AfterFunc(to.ctx, source.cancel)()
	format, name := downloadFormats[q.Format], cmp.Or(q.Name, "result")
	to.w.Header().Set("Content-Type", format.contentType)
	to.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name + "." + q.Format}))
	if outcome = http.NewResponseController(to.w).Flush(); outcome == nil {
		out := bufio.NewWriterSize(to.w, 1<<16)
		parquet := export.ParquetOptions{Decimals: arrowtype.NarrowingOf(q.Decimal128), Warn: source.warn}
		n, outcome = writeRows(format.writer(out, parquet), out, source)
	}
	if outcome != nil && to.ctx.Err() != nil {
		outcome = errors.New("the download was cancelled")
	}
	return n, outcome
}

func writeRows(file export.Writer, out *bufio.Writer, source *rowSource) (n int64, err error) {
	if err := file.Head(source.columns); err != nil {
		return 0, err
	}
	err = source.each(func(cells []sql.RawBytes) error {
		n++
		if err := file.Row(cells); err != nil {
			return fmt.Errorf("row %d: %w", n, err)
		}
		_, err := out.Write(nil) // returns the error of an earlier write
		return err
	})
	if err != nil {
		return n, err
	}
	if err := file.End(); err != nil {
		return n, err
	}
	return n, out.Flush()
}
