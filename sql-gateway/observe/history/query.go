package history

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"
)

// Part selects what a Query returns.
type Part string

// The parts of a history.
const (
	Identity   Part = "identity"   // only Extract.Process
	Samples    Part = "samples"    // Frames with these
	Statements Part = "statements" // likewise
	Metrics    Part = "metrics"    // likewise
	Events     Part = "events"     // likewise
	Plan       Part = "plan"       // Extract.Shapes has Query.Shape, if the history does
	// Summary has Total, Baseline and Breakdowns, and Frames with the metrics and with samples by state alone.
	Summary Part = "summary"
)

// Query asks for the frames that overlap a period.
type Query struct {
	Period
	Part Part
	// Step is the longest window, in seconds, that is fine enough.
	Step int64
	// User, unless it is empty, restricts the result to one user's samples and statements.
	User  string
	Shape string
}

// Encode returns q as the query of a URL.
func (q Query) Encode() string {
	return url.Values{
		"part": {string(q.Part)}, "user": {q.User}, "shape": {q.Shape},
		"begin": {fmt.Sprint(q.Begin)}, "end": {fmt.Sprint(q.End)}, "step": {fmt.Sprint(q.Step)},
	}.Encode()
}

// ParseQuery is the inverse of Encode.
func ParseQuery(v url.Values) (Query, error) {
	q := Query{Part: Part(v.Get("part")), User: v.Get("user"), Shape: v.Get("shape")}
	if parts := []Part{Identity, Samples, Statements, Metrics, Events, Plan, Summary}; !slices.Contains(parts, q.Part) {
		return q, fmt.Errorf("unknown part %q: want one of %v", q.Part, parts)
	}
	var errs [3]error
	q.Begin, errs[0] = ParseSeconds(v, "begin")
	q.End, errs[1] = ParseSeconds(v, "end")
	q.Step, errs[2] = ParseSeconds(v, "step")
	return q, errors.Join(errs[:]...)
}

// ParseSeconds reads a parameter with a Unix time or a duration. The result is small enough for arithmetic in milliseconds.
func ParseSeconds(v url.Values, name string) (int64, error) {
	n, err := strconv.ParseUint(v.Get(name), 10, 36)
	if err != nil {
		return 0, fmt.Errorf("invalid %s %q: want a number of seconds", name, v.Get(name))
	}
	return int64(n), nil
}

// Extract is the result of a Query. The caller owns its frames' samples.
type Extract struct {
	Process Process  `json:"process"`
	Frames  []*Frame `json:"frames,omitempty"`
	// Total is the sum of the period.
	Total *Frame `json:"total,omitempty"`
	// Baseline sums up the executions in the period and in the day before it, roughly. It reveals changes of plans.
	Baseline []Statement `json:"baseline,omitempty"`
	// Breakdowns cover the period and Period.Before.
	Breakdowns []Breakdown `json:"breakdowns,omitempty"`
	// Shapes replaces those of the frames.
	Shapes map[string]Shape `json:"shapes,omitempty"`
	// Problems say what is missing.
	Problems []string `json:"problems,omitempty"`
}

// DecodeExtract reads an Extract from JSON.
func DecodeExtract(text []byte) (*Extract, error) {
	x := new(Extract)
	if err := json.Unmarshal(text, x); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(x.allFrames(), func(f *Frame) bool { return !f.isValid() }) ||
		slices.ContainsFunc(x.Breakdowns, func(b Breakdown) bool { return !b.isValid() }) {
		return nil, errDamaged
	}
	return x, nil
}

func (x *Extract) allFrames() []*Frame {
	if x.Total == nil {
		return x.Frames
	}
	return append(slices.Clip(x.Frames), x.Total)
}

// Restrict removes what v may not know about blockers and plans.
func (x *Extract) Restrict(v Viewer) {
	for id, shape := range x.Shapes {
		shape.Plan, shape.Outline = v.Plan(shape.Plan), v.Plan(shape.Outline)
		x.Shapes[id] = shape
	}
	for _, f := range x.allFrames() {
		for i := range f.Samples {
			f.Samples[i].Blocker = v.Restrict(f.Samples[i].Blocker)
		}
	}
}

const (
	// extractRowsMax limits the rows of an Extract. The newest are kept.
	extractRowsMax = 100_000
	// summaryRowsMax limits the rows of Total and Baseline.
	summaryRowsMax = 5 * rowsMax
	// baselineSeconds includes the previous run of a daily job.
	baselineSeconds = 25 * 3600
)

// Read answers a query. It fails only if ctx ends, and then returns the part that it has read.
func (r *Recorder) Read(ctx context.Context, q Query) (*Extract, error) {
	x := &Extract{Process: r.opts.Process, Shapes: map[string]Shape{}}
	var problems []error
	switch {
	case q.Part == Identity || q.Seconds() <= 0:
	case q.Part == Summary:
		problems = r.readSummary(ctx, q, x)
	case q.Part == Plan:
		problems = r.scan(ctx, q.Period, q.Step, func(f *Frame) { x.addShape(f, q.Shape) })
	default:
		problems = r.readRows(ctx, q, x)
	}
	for _, err := range problems {
		if !slices.Contains(x.Problems, err.Error()) {
			x.Problems = append(x.Problems, err.Error())
		}
	}
	return x, context.Cause(ctx)
}

func (x *Extract) addShape(from *Frame, id string) {
	if s, ok := from.Shapes[id]; ok {
		x.Shapes[id] = s
	}
}

// adopt moves the shapes that f refers to into x.
func (x *Extract) adopt(f *Frame) *Frame {
	for i := range f.Samples {
		x.addShape(f, f.Samples[i].Shape)
	}
	for i := range f.Statements {
		x.addShape(f, f.Statements[i].Shape)
	}
	f.Shapes = nil
	return f
}

// only returns a copy of f with a part of its rows.
func (f *Frame) only(part Part, user string) *Frame {
	out := &Frame{Period: f.Period, Shapes: f.Shapes}
	if part == Samples || part == Summary {
		out.Samples = slices.DeleteFunc(slices.Clone(f.Samples), func(s Sample) bool { return user != "" && s.User != user })
	}
	if part == Statements || part == Summary {
		out.Statements = slices.DeleteFunc(slices.Clone(f.Statements), func(s Statement) bool { return user != "" && s.User != user })
	}
	if part == Summary {
		out.Clients = slices.DeleteFunc(slices.Clone(f.Clients), func(c Client) bool { return user != "" && c.User != user })
	}
	if (part == Metrics || part == Summary) && user == "" {
		out.Metrics = f.Metrics
	}
	if (part == Events || part == Summary) && user == "" {
		out.Events = f.Events
	}
	return out
}

func (f *Frame) rows() int {
	return len(f.Samples) + len(f.Statements) + len(f.Metrics) + len(f.Events)
}

func (r *Recorder) readRows(ctx context.Context, q Query, x *Extract) []error {
	rows, truncated := 0, false
	problems := r.scan(ctx, q.Period, q.Step, func(f *Frame) {
		if f = f.only(q.Part, q.User); f.rows() > 0 {
			x.Frames, rows = append(x.Frames, x.adopt(f)), rows+f.rows()
		}
		for rows > extractRowsMax && len(x.Frames) > 1 {
			rows, truncated = rows-x.Frames[0].rows(), true
			x.Frames = slices.Delete(x.Frames, 0, 1)
		}
	})
	if truncated {
		problems = append(problems, fmt.Errorf("rows before %s are omitted, because there are more than %d; select a shorter period",
			time.Unix(x.Frames[0].Begin, 0).UTC().Format(time.RFC3339), extractRowsMax))
	}
	return problems
}

func (r *Recorder) readSummary(ctx context.Context, q Query, x *Extract) []error {
	total, baseline := newBuilder(q.Period), newBuilder(Period{q.Begin - baselineSeconds, q.End})
	problems := r.scan(ctx, Period{q.Before().Begin, q.End}, q.Step, func(f *Frame) {
		f = f.only(Summary, q.User)
		x.Breakdowns = append(x.Breakdowns, NewBreakdown(f, f.Shapes))
		if !f.overlaps(q.Period) {
			return
		}
		total.add(f)
		point := newBuilder(f.Period)
		point.add(&Frame{Samples: f.Samples, Metrics: f.Metrics})
		x.Frames = append(x.Frames, point.frame(0))
	})
	problems = append(problems, r.scan(ctx, baseline.Period, CoarseStep, func(f *Frame) {
		baseline.add(f.only(Statements, q.User))
	})...)
	x.Baseline, x.Total = x.adopt(baseline.frame(summaryRowsMax)).Statements, x.adopt(total.frame(summaryRowsMax))
	return problems
}
