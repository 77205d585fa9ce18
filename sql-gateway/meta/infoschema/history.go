package infoschema

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

const (
	windowColumns = "INSTANCE s, TIME d, WINDOW_SECONDS i, "
	shapeColumns  = "USER s, DB s, DIGEST s, DIGEST_TEXT t, PLAN_DIGEST s, TABLE_NAMES t, "
)

var historyDefinitions = `
CLUSTER_SESSION_HISTORY
	` + windowColumns + shapeColumns + `STATE s, SECONDS f, CONN_ID u, STORE_ID u, ` + blockerColumns + `
CLUSTER_STATEMENT_HISTORY
	` + windowColumns + shapeColumns + `EXEC_COUNT u, ERRORS u, ROWS_EXAMINED u, TOTAL_TIME f, MAX_TIME f, ` + waitColumns + `, PLAN t
CLUSTER_METRIC_HISTORY
	` + windowColumns + `NAME s, AVG_VALUE f, MAX_VALUE f
CLUSTER_EVENT_HISTORY
	INSTANCE s, TIME m, KIND s, MESSAGE l
`

// historyTable is a table with a part of the activity history, in windows of at least step seconds.
type historyTable struct {
	part history.Part
	step int64
}

var historyTables = map[string]historyTable{
	"CLUSTER_SESSION_HISTORY":   {history.Samples, history.FineStep},
	"CLUSTER_STATEMENT_HISTORY": {history.Statements, history.MinuteStep},
	"CLUSTER_METRIC_HISTORY":    {history.Metrics, history.FineStep},
	"CLUSTER_EVENT_HISTORY":     {history.Events, history.CoarseStep},
}

func (h historyTable) read(ctx context.Context, src Source, filter schema.NameFilter) (rows []Row, err error) {
	if h.part == history.Events { // their times are not those of windows
		filter = nil
	}
	q := history.Query{Part: h.part, Step: h.step, Period: wantedPeriod(filter, time.Now().Unix(), src.Location())}
	extracts, missing := src.History().Read(ctx, q, src.Viewer())
	for _, text := range missing {
		src.WarnIncomplete(errors.New(text))
	}
	for _, x := range extracts {
		for _, f := range x.Frames {
			rows = appendFrame(rows, x, f, src.Location())
		}
	}
	return rows, context.Cause(ctx)
}

// wantedPeriod tests the query's conditions on each time at which a window may begin, and returns the period of those that pass.
func wantedPeriod(filter schema.NameFilter, now int64, zone *time.Location) (p history.Period) {
	const slack = 3600 // for the clocks of other machines
	all := history.Period{Begin: now - now%history.CoarseStep - history.Retention - slack, End: now + slack}
	if filter == nil {
		return all
	}
	var begins []int64
	var texts []string
	for at := all.Begin; at < all.End; at += history.FineStep {
		if at%history.MinuteStep == 0 || at >= now-history.FineRetention-slack {
			begins, texts = append(begins, at), append(texts, time.Unix(at, 0).In(zone).Format(time.DateTime))
		}
	}
	keep := slices.Repeat([]bool{true}, len(begins))
	filter(map[string][]string{"TIME": texts}, keep)
	for i, at := range begins {
		if keep[i] {
			p.Extend(history.Period{Begin: at, End: at + 1})
		}
	}
	return p
}

// appendFrame appends the rows of a frame that has only one part.
func appendFrame(rows []Row, x *history.Extract, f *history.Frame, zone *time.Location) []Row {
	window := Row{x.Process.Name, time.Unix(f.Begin, 0).In(zone), f.Seconds()}
	for _, s := range f.Samples {
		own := Row{s.State.String(), s.Time.Seconds(), idOrNull(s.Connection), idOrNull(s.Store)}
		rows = append(rows, slices.Concat(window, shapeCells(s.User, x.Shapes[s.Shape]), own, blockerCells(s.Blocker)))
	}
	for _, s := range f.Statements {
		own, shape := Row{s.Count, s.Errors, s.Examined, s.Times.Total().Seconds(), s.Longest.Seconds()}, x.Shapes[s.Shape]
		rows = append(rows, slices.Concat(window, shapeCells(s.User, shape), own, waitCells(&s.Times), Row{TextOrNull(shape.Plan)}))
	}
	for _, name := range slices.Sorted(maps.Keys(f.Metrics)) {
		rows = append(rows, slices.Concat(window, Row{name, f.Metrics[name].Mean(), f.Metrics[name].Max}))
	}
	for _, e := range f.Events {
		rows = append(rows, Row{x.Process.Name, time.UnixMilli(e.At).In(zone), string(e.Kind), e.Text})
	}
	return rows
}

func shapeCells(user string, s history.Shape) Row {
	var plan any
	if s.Plan != "" {
		plan = s.ID
	}
	return Row{
		TextOrNull(user), TextOrNull(s.DB), TextOrNull(s.Digest), TextOrNull(s.Text), plan, TextOrNull(strings.Join(s.Tables, ",")),
	}
}
