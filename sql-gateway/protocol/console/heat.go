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
	// heatTicks is the number of history ticks in one interval of the heat map.
	heatTicks = 5
	heatStep  = heatTicks * historyStep
	// heatRecent is the number of recent intervals that are kept: ten minutes. The last day is kept at one-minute resolution.
	heatRecent = int(10 * time.Minute / heatStep)
	// heatPlaces is the number of (table, region) pairs that an interval tracks individually. The traffic of the less busy ones is
	// aggregated by table.
	heatPlaces = 400
)

// heat records the bytes read and written, by table, region and interval. The history's sampling goroutine adds to it, and request
// handlers read it. mu guards recent and day, which are both ordered from oldest to newest.
type heat struct {
	mu     sync.Mutex
	recent []heatInterval
	day    []heatInterval
}

type heatInterval struct {
	end   time.Time
	flows map[insight.Place]insight.Flow
}

// add records the traffic since the previous call.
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

// busiest keeps the heatPlaces busiest entries and merges the rest into region 0 of their table.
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

// heatMap is the data that the page draws: bytes per second, by row and interval.
type heatMap struct {
	Ends []int64   `json:"ends"` // end of each interval, in Unix milliseconds
	Rows []heatRow `json:"rows"`
}

type heatRow struct {
	Region  uint64  `json:"region"`
	Table   int64   `json:"table"`
	Read    []int64 `json:"read"`
	Written []int64 `json:"written"`
}

// heatPeriods gives, for each long period, the number of minutes shown and the number of minutes per interval.
var heatPeriods = map[string]struct{ minutes, each int }{"hour": {60, 1}, "day": {dayMax, 10}}

// forPeriod returns the heat map of the last "hour" or "day", and otherwise of the last ten minutes. It includes intervals without
// traffic.
func (h *heat) forPeriod(period string) *heatMap {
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
