package console

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

const (
	// heatTicks is how many ticks of the history are an interval of the heat map.
	heatTicks = 5
	heatStep  = heatTicks * historyStep
	// heatRecent is how many of them are kept: ten minutes. A day is kept by minutes.
	heatRecent = int(10 * time.Minute / heatStep)
	// heatPlaces is how many places are told apart in an interval: the busiest. Others count for their tables alone.
	heatPlaces = 400
)

// heat is what was read and written where, by intervals.
type heat struct {
	mu     sync.Mutex
	recent []heatInterval
	day    []heatInterval
}

type heatInterval struct {
	end   time.Time
	flows map[insight.Place]insight.Flow
}

// add takes in what has happened since the last call.
func (h *heat) add(now time.Time, flows map[insight.Place]insight.Flow) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.recent = appendInterval(h.recent, heatRecent, heatInterval{now, busiest(flows)})
	minute := now.Truncate(time.Minute)
	if n := len(h.day); n == 0 || !h.day[n-1].end.Equal(minute.Add(time.Minute)) {
		h.day = appendInterval(h.day, dayMax, heatInterval{minute.Add(time.Minute), make(map[insight.Place]insight.Flow)})
	}
	last := &h.day[len(h.day)-1]
	merge(last.flows, flows)
	last.flows = busiest(last.flows)
}

func appendInterval(list []heatInterval, most int, i heatInterval) []heatInterval {
	if len(list) == most {
		list = slices.Delete(list, 0, 1)
	}
	return append(list, i)
}

func merge(into, from map[insight.Place]insight.Flow) {
	for p, f := range from {
		into[p] = insight.Flow{Read: into[p].Read + f.Read, Written: into[p].Written + f.Written}
	}
}

// busiest keeps the places that matter. Region 0 of a table is all of its others.
func busiest(flows map[insight.Place]insight.Flow) map[insight.Place]insight.Flow {
	if len(flows) <= heatPlaces {
		return flows
	}
	places := slices.SortedFunc(maps.Keys(flows), func(a, b insight.Place) int {
		return cmp.Compare(flows[b].Read+flows[b].Written, flows[a].Read+flows[a].Written)
	})
	kept := make(map[insight.Place]insight.Flow, heatPlaces)
	for i, p := range places {
		f := flows[p]
		if i >= heatPlaces {
			p.Region = 0
		}
		merge(kept, map[insight.Place]insight.Flow{p: f})
	}
	return kept
}

// heatMap is what the page draws: bytes a second by row and interval.
type heatMap struct {
	Ends []int64   `json:"ends"` // of intervals, in milliseconds since 1970
	Rows []heatRow `json:"rows"`
}

type heatRow struct {
	Region  uint64  `json:"region"`
	Table   int64   `json:"table"`
	Read    []int64 `json:"read"`
	Written []int64 `json:"written"`
}

// heatPeriods are how many of the day's minutes are shown, and how many of them make an interval.
var heatPeriods = map[string]struct{ minutes, each int }{"hour": {60, 1}, "day": {dayMax, 10}}

// of gives the last ten minutes, hour or day. Intervals without traffic are among them.
func (h *heat) of(period string) *heatMap {
	h.mu.Lock()
	defer h.mu.Unlock()
	list, each, step := h.recent, 1, heatStep
	if p, long := heatPeriods[period]; long {
		list, each, step = h.day[max(0, len(h.day)-p.minutes):], p.each, time.Duration(p.each)*time.Minute
	}
	m := &heatMap{Ends: []int64{}, Rows: []heatRow{}}
	intervals := (len(list) + each - 1) / each
	total, rows := make(map[insight.Place]insight.Flow), make(map[insight.Place]*heatRow)
	for _, one := range list {
		merge(total, one.flows)
	}
	total = busiest(total)
	for i, one := range list {
		at := i / each
		if i%each == 0 {
			m.Ends = append(m.Ends, 0)
		}
		m.Ends[at] = one.end.UnixMilli()
		for p, f := range one.flows {
			if _, shown := total[p]; !shown {
				p.Region = 0
			}
			row := rows[p]
			if row == nil {
				row = &heatRow{p.Region, p.Table, make([]int64, intervals), make([]int64, intervals)}
				rows[p] = row
			}
			row.Read[at] += f.Read
			row.Written[at] += f.Written
		}
	}
	for _, row := range rows {
		for i := range row.Read {
			row.Read[i] /= int64(step / time.Second)
			row.Written[i] /= int64(step / time.Second)
		}
		m.Rows = append(m.Rows, *row)
	}
	slices.SortFunc(m.Rows, func(a, b heatRow) int { return cmp.Or(cmp.Compare(a.Table, b.Table), cmp.Compare(a.Region, b.Region)) })
	return m
}
