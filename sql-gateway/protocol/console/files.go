package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/files/fileimport"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// The browser imports a file in three steps: it uploads the file, surveys it again whenever the user changes the read options, and
// loads it.

// readOptions holds the user's overrides for reading a file. Empty fields are detected.
type readOptions struct {
	Separator string `json:"separator"`
	Encoding  string `json:"encoding"`
	Header    *bool  `json:"header"`
	Order     string `json:"order"`
	Decimal   string `json:"decimal"`
	Dialect   string `json:"dialect,omitempty"`
	SkipRows  string `json:"skip_rows,omitempty"`
	FirstYear string `json:"first_year,omitempty"`
	Sheet     string `json:"sheet,omitempty"`
	Member    string `json:"member,omitempty"`
	Comment   string `json:"comment,omitempty"`
	JSONPath  string `json:"json_path,omitempty"`
	AxisOrder string `json:"axis_order,omitempty"`
	AllText   bool   `json:"all_text,omitempty"`
	KeepRows  bool   `json:"keep_rows,omitempty"`
}

// texts returns the fields that tabular.Options.Set parses, by their names there.
func (r *readOptions) texts() map[string]*string {
	return map[string]*string{
		"separator": &r.Separator, "encoding": &r.Encoding, "date-order": &r.Order, "decimal": &r.Decimal, "dialect": &r.Dialect,
		"skip-rows": &r.SkipRows, "first-year": &r.FirstYear, "sheet": &r.Sheet, "member": &r.Member,
		"comment": &r.Comment, "json-path": &r.JSONPath, "axis-order": &r.AxisOrder,
	}
}

func (r readOptions) options() (o tabular.Options, err error) {
	o = tabular.Options{AllText: r.AllText, KeepRows: r.KeepRows, Spell: spellReadOption}
	for name, value := range r.texts() {
		if *value == "" {
			continue
		}
		if err := o.Set(name, *value); err != nil {
			return o, fmt.Errorf("%w: %w", errBadRequest, err)
		}
	}
	if r.Header != nil {
		o.Header = tabular.NoHeader
		if *r.Header {
			o.Header = tabular.WithHeader
		}
	}
	return o, nil
}

// spellReadOption implements tabular.Options.Spell with the labels that files.js gives the options.
func spellReadOption(name, value string) string {
	label := strings.ToUpper(name[:1]) + strings.ReplaceAll(name[1:], "-", " ")
	switch {
	case name == "type" && strings.HasSuffix(value, "=TEXT"):
		return "the type TEXT"
	case name == "type":
		return "another type"
	case value != "":
		label += ": " + value
	}
	return "the setting “" + label + "”"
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

// fileQuestion asks the user to choose between the ways to read an ambiguous file.
type fileQuestion struct {
	Message string       `json:"message"`
	Answers []fileAnswer `json:"answers"`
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
		q := &fileQuestion{Message: open.Question}
		for _, r := range open.Readings {
			answer := fileAnswer{Meaning: r.Meaning}
			if open.Option == "header" {
				answer.Reading.Header = new(r.Value == "yes")
			} else {
				*answer.Reading.texts()[open.Option] = r.Value
			}
			q.Answers = append(q.Answers, answer)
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
	// Findings, in the last line, replace those of the survey if the chosen types or the existing table make them differ.
	Findings []string `json:"findings,omitempty"`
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
	l := fileLoad{size: f.file.Size(), out: json.NewEncoder(w), flush: http.NewResponseController(w).Flush}
	l.options = fileimport.Options{Server: c.config(r, "", false, func(uint64) {}), Database: into.DB, Mode: mode}
	var more []string
	if l.plan, err = plan.As(into.Table, columns); err == nil && mode == fileimport.Append {
		l.plan, err = l.plan.ForAppend(r.Context(), l.options)
	} else if err == nil && mode == fileimport.Replace {
		more, err = l.plan.ForReplace(r.Context(), l.options)
	}
	if err != nil {
		p, _ := problemOf(err)
		c.reply(w, http.StatusUnprocessableEntity, p)
		return
	}
	if final := slices.Concat(l.plan.Warnings(), more); !slices.Equal(final, plan.Warnings()) {
		l.findings = final
	}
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
	plan     *fileimport.Result
	findings []string
	options  fileimport.Options
	size     int64
	out      *json.Encoder
	flush    func() error
}

// progressInterval is how often the browser receives the progress of a load.
const progressInterval = 200 * time.Millisecond

// run runs the import and reports whether it succeeded. err is an error from writing the response, not from the import.
func (l *fileLoad) run(ctx context.Context) (ok bool, err error) {
	var read atomic.Int64
	l.options.Loaded = func(n int) { read.Add(int64(n)) }
	l.options.Warn = func(message string) { l.findings = append(slices.Clip(l.findings), message) }
	ended := make(chan error, 1)
	go func() { ended <- executor.Guarded(func() error { return l.plan.Import(ctx, l.options) }) }()
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	for {
		step := loadProgress{Size: l.size}
		select {
		case err := <-ended:
			if ok = err == nil; ok {
				step.Rows, step.Findings = &l.plan.Rows, l.findings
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
