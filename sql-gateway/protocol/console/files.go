package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/files/fileimport"
	"github.com/scree-db/scree/internal/files/tabular"
)

// The browser imports a file in three steps: it uploads the file, surveys it again whenever the user changes the read options, and
// loads it.

// readOptions holds the user's overrides for reading a file. Empty fields are detected.
type readOptions struct {
	Separator string        `json:"separator"`
	Encoding  string        `json:"encoding"`
	Header    *bool         `json:"header"`
	Order     tabular.Order `json:"order"`
	Decimal   string        `json:"decimal"`
}

func (r readOptions) options() (o tabular.Options, err error) {
	o = tabular.Options{Encoding: r.Encoding, Order: r.Order}
	if len(r.Separator) > 1 || len(r.Decimal) > 1 {
		return o, fmt.Errorf("%w: the separator and the decimal point must be single characters", errBadRequest)
	}
	if r.Separator != "" {
		o.Separator = r.Separator[0]
	}
	if r.Decimal != "" {
		o.Decimal = r.Decimal[0]
	}
	if r.Header != nil {
		o.Header = tabular.NoHeader
		if *r.Header {
			o.Header = tabular.WithHeader
		}
	}
	return o, nil
}

// surveyResponse is the table inferred from a file, or a question if the file is ambiguous.
type surveyResponse struct {
	Name     string        `json:"name,omitempty"`
	Columns  []fileColumn  `json:"columns,omitempty"`
	Rows     int64         `json:"rows"`
	Head     [][]*string   `json:"head,omitempty"`
	Findings []string      `json:"findings,omitempty"`
	Question *fileQuestion `json:"question,omitempty"`
}

type fileColumn struct {
	Name string `json:"name"`
	Type string `json:"type"`
	Unit string `json:"unit,omitempty"`
	Key  bool   `json:"key,omitempty"`
}

// fileQuestion asks the user to choose between two interpretations of an ambiguous value.
type fileQuestion struct {
	Message string        `json:"message"`
	Answers [2]fileAnswer `json:"answers"`
}

type fileAnswer struct {
	Meaning string      `json:"meaning"`
	Reading readOptions `json:"reading"`
}

// headMax is the number of rows in the preview of a file.
const headMax = 5

func (c *Console) uploadFile(w http.ResponseWriter, r *http.Request) {
	if err := c.mayLogIn(r); err != nil {
		c.fail(w, err)
		return
	}
	id, err := c.uploads.add(userOf(r), r.URL.Query().Get("name"), http.MaxBytesReader(w, r.Body, uploadMax))
	if large := (*http.MaxBytesError)(nil); errors.As(err, &large) {
		message := fmt.Sprintf("the file is larger than %d GiB: load it with `scree import`", uploadMax>>30)
		c.reply(w, http.StatusRequestEntityTooLarge, problem{Message: message})
		return
	} else if err != nil {
		c.fail(w, err)
		return
	}
	c.reply(w, http.StatusOK, map[string]string{"id": id})
}

// acquireUpload authenticates a request and returns the upload that it names. The caller must call done when it has finished
// reading.
func (c *Console) acquireUpload(r *http.Request) (f *upload, done func(), err error) {
	if err := c.mayLogIn(r); err != nil {
		return nil, nil, err
	}
	return c.uploads.acquire(r)
}

func (c *Console) surveyFile(w http.ResponseWriter, r *http.Request) {
	f, done, err := c.acquireUpload(r)
	if err != nil {
		c.fail(w, err)
		return
	}
	defer done()
	var how readOptions
	err = decode(r, &how)
	var o tabular.Options
	if err == nil {
		o, err = how.options()
	}
	if err != nil {
		c.fail(w, err)
		return
	}
	answer, plan, err := survey(r.Context(), f.File, o)
	if err != nil {
		c.reply(w, http.StatusUnprocessableEntity, problem{Message: err.Error()})
		return
	}
	f.plan.Store(plan)
	c.reply(w, http.StatusOK, answer)
}

func survey(ctx context.Context, f tabular.File, o tabular.Options) (*surveyResponse, *fileimport.Result, error) {
	plan, err := fileimport.Plan(ctx, fileimport.Options{Files: []tabular.File{f}, Survey: o})
	if open := (*tabular.AmbiguousError)(nil); errors.As(err, &open) {
		q := &fileQuestion{Message: fmt.Sprintf("What does %s in column %s, line %d, mean?", open.Value, open.Column, open.Line)}
		for i, a := range open.Readings {
			q.Answers[i] = fileAnswer{a.Meaning, readOptions{Order: a.Order}}
			if a.Decimal != 0 {
				q.Answers[i].Reading.Decimal = string(a.Decimal)
			}
		}
		return &surveyResponse{Question: q}, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	answer := &surveyResponse{Name: plan.Name, Rows: plan.Rows, Findings: plan.Findings}
	for _, col := range plan.Columns {
		answer.Columns = append(answer.Columns, fileColumn{col.Name, col.Type, col.Unit, col.Key})
	}
	answer.Head, err = plan.Head(ctx, headMax)
	return answer, plan, err
}

// loadRequest is the body of a request to load a file.
type loadRequest struct {
	DB      string       `json:"db"`
	Table   string       `json:"table"`
	Mode    string       `json:"mode"`
	Columns []fileColumn `json:"columns"`
}

var modes = map[string]fileimport.Mode{"create": fileimport.Create, "append": fileimport.Append, "replace": fileimport.Replace}

// loadProgress is one line of the streamed response: the bytes loaded so far and, in the last line, the row count or an error.
type loadProgress struct {
	Loaded int64    `json:"loaded"`
	Size   int64    `json:"size"`
	Rows   *int64   `json:"rows,omitempty"`
	Error  *problem `json:"error,omitempty"`
}

func (c *Console) loadFile(w http.ResponseWriter, r *http.Request) {
	f, done, err := c.acquireUpload(r)
	if err != nil {
		c.fail(w, err)
		return
	}
	defer done()
	var into loadRequest
	if err := decode(r, &into); err != nil {
		c.fail(w, err)
		return
	}
	plan := f.plan.Load()
	mode, known := modes[into.Mode]
	if plan == nil || !known || into.DB == "" || into.Table == "" || len(into.Columns) != len(plan.Columns) {
		c.fail(w, fmt.Errorf("%w: want a surveyed file, a database, a table, its columns, and a mode: create, append or replace",
			errBadRequest))
		return
	}
	columns := make([]tabular.Column, len(into.Columns))
	for i, col := range into.Columns {
		columns[i] = tabular.Column{Name: col.Name, Type: col.Type, Unit: col.Unit, Key: col.Key}
	}
	l := fileLoad{
		plan: plan.As(into.Table, columns), size: f.file.Size(),
		out: json.NewEncoder(w), flush: http.NewResponseController(w).Flush,
	}
	l.options = fileimport.Options{Server: c.config(r, "", false, func(uint64) {}), Database: into.DB, Mode: mode}
	w.Header().Set("Content-Type", "application/x-ndjson")
	ok, err := l.run(r.Context())
	if err != nil {
		c.log.Debug("write console response", "err", err)
	}
	if ok {
		c.uploads.drop(r.PathValue("id"))
	}
}

// fileLoad runs an import and streams its progress to the browser.
type fileLoad struct {
	plan    *fileimport.Result
	options fileimport.Options
	size    int64
	out     *json.Encoder
	flush   func() error
}

// progressInterval is how often the browser receives the progress of a load.
const progressInterval = 200 * time.Millisecond

// run runs the import and reports whether it succeeded. err is an error from writing the response, not from the import.
func (l *fileLoad) run(ctx context.Context) (ok bool, err error) {
	var read atomic.Int64
	l.options.Loaded = func(n int) { read.Add(int64(n)) }
	ended := make(chan error, 1)
	go func() { ended <- executor.Guarded(func() error { return l.plan.Import(ctx, l.options) }) }()
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	for {
		step := loadProgress{Size: l.size}
		select {
		case err := <-ended:
			if ok = err == nil; ok {
				step.Rows = &l.plan.Rows
			} else {
				p, _ := problemOf(err)
				step.Error = &p
			}
			return ok, l.sendProgress(step, read.Load())
		case <-ticker.C:
			if lost := l.sendProgress(step, read.Load()); lost != nil && err == nil {
				err = lost // the request's context is cancelled, which ends the import
			}
		}
	}
}

func (l *fileLoad) sendProgress(step loadProgress, loaded int64) error {
	step.Loaded = loaded
	return errors.Join(l.out.Encode(step), l.flush())
}
