package console

import (
	"sync"
	"time"

	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

const (
	// historyStep is the length of an interval. Ten minutes are kept.
	historyStep = 2 * time.Second
	historyMax  = 300
	// minute is how many of them are one of the day that is kept, too.
	minute = int(time.Minute / historyStep)
	dayMax = 24 * 60
)

// point is what happened in an interval. Times are milliseconds.
type point struct {
	At        int64   `json:"at"` // the end, in milliseconds since 1970
	Queries   float64 `json:"qps"`
	Errors    float64 `json:"errors"` // a second
	P50       float64 `json:"p50"`
	P95       float64 `json:"p95"`
	P99       float64 `json:"p99"`
	Connected int     `json:"connected"`
	Running   int     `json:"running"`
}

// history looks at the load again and again, so that a page that is opened has a past to show.
type history struct {
	server  Server
	traffic *insight.Traffic
	heat    heat
	stop    chan struct{}
	done    chan struct{}

	mu   sync.Mutex
	list []point
	day  []point // by minutes
}

// mark is the load at a time.
type mark struct {
	at   time.Time
	load insight.Load
}

func newHistory(s Server, t *insight.Traffic) *history {
	h := &history{server: s, traffic: t, stop: make(chan struct{}), done: make(chan struct{})}
	go h.run()
	return h
}

func (h *history) close() {
	close(h.stop)
	<-h.done
}

func (h *history) run() {
	defer close(h.done)
	ticker := time.NewTicker(historyStep)
	defer ticker.Stop()
	first, _, _ := h.server.Load()
	last := mark{time.Now(), first}
	begun := last // of the minute
	for n := 1; ; n++ {
		select {
		case <-h.stop:
			return
		case now := <-ticker.C:
			done, connected, running := h.server.Load()
			next := mark{now, done}
			h.add(&h.list, historyMax, newPoint(last, next, connected, running))
			if h.traffic != nil && n%heatTicks == 0 {
				h.heat.add(now, h.traffic.Drain())
			}
			if last = next; n%minute == 0 {
				h.add(&h.day, dayMax, newPoint(begun, next, connected, running))
				begun = next
			}
		}
	}
}

func newPoint(from, to mark, connected, running int) point {
	done := to.load.Since(from.load)
	ms := func(q float64) float64 { return float64(done.Quantile(q).Microseconds()) / 1000 }
	seconds := max(to.at.Sub(from.at).Seconds(), 1e-3)
	return point{
		At: to.at.UnixMilli(), Queries: float64(done.Count) / seconds, Errors: float64(done.Errors) / seconds,
		P50: ms(0.5), P95: ms(0.95), P99: ms(0.99), Connected: connected, Running: running,
	}
}

func (h *history) add(list *[]point, most int, p point) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(*list) == most {
		*list = append((*list)[:0], (*list)[1:]...)
	}
	*list = append(*list, p)
}

// points are those of the last ten minutes; of an hour or a day by minutes.
func (h *history) points(period string) []point {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch period {
	case "hour":
		return append([]point{}, h.day[max(0, len(h.day)-60):]...)
	case "day":
		return append([]point{}, h.day...)
	}
	return append([]point{}, h.list...)
}
