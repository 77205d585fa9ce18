package mysqlimport

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// sourceEvent is the state of an event at the source. The source schedules by the wall clock of the event's time zone, so all times
// are wall-clock times of that zone, represented as UTC.
type sourceEvent struct {
	object
	definer  string
	schedule schema.Schedule
	// offset is the UTC offset of the zone at the time readAt.
	offset                time.Duration
	readAt                time.Time
	lastExecuted, altered time.Time
	// busy is set if a thread of the source's scheduler may be running the event.
	busy bool
}

// readEvents returns the events of the databases at the source.
func (m *migration) readEvents() []sourceEvent { return m.readEventsOf(m.from) }

func (m *migration) readEventsOf(s *session) (events []sourceEvent) {
	rows := s.rows("SELECT event_schema, event_name, definer, status, time_zone, interval_value, interval_field," +
		" execute_at, starts, ends, last_executed, last_altered, UTC_TIMESTAMP(6), CONVERT_TZ(UTC_TIMESTAMP(6), '+00:00', time_zone)" +
		" FROM information_schema.events WHERE event_schema IN (" + quoteTexts(m.databases) + ") ORDER BY 1, 2")
	if len(rows) == 0 {
		return nil
	}
	threads := s.rows("SELECT user, db FROM information_schema.processlist WHERE command = 'Connect'")
	for _, row := range rows {
		e := sourceEvent{object: object{"event", row[0], row[1]}, definer: row[2]}
		var at, starts, ends, utc time.Time
		for i, into := range []*time.Time{&at, &starts, &ends, &e.lastExecuted, &e.altered, &utc, &e.readAt} {
			m.step(e.String(), func() { *into = m.parseTime(row[7+i]) })
		}
		if e.readAt.IsZero() {
			m.failf("%s has the unknown time zone %s", e.object, row[4])
		}
		e.offset = e.readAt.Sub(utc)
		e.altered = e.altered.Add(e.offset) // unlike the others, it is in the session's time zone
		if s.isScree() {                    // it has no LAST_EXECUTED, and has started the runs that were due more than a second ago
			e.altered = e.readAt
		}
		e.schedule = schema.Schedule{
			Status: row[3], TimeZone: row[4], Every: row[5], Unit: strings.ToLower(row[6]),
			At: unixMicro(at), Starts: unixMicro(starts), Ends: unixMicro(ends),
		}
		e.busy = slices.ContainsFunc(threads, func(t []string) bool { return strings.HasPrefix(row[2], t[0]+"@") || t[1] == e.db })
		events = append(events, e)
	}
	return events
}

// parseTime returns the zero time for NULL.
func (o *operation) parseTime(text string) time.Time {
	t, err := time.Parse(time.DateTime, text)
	if text != "" {
		o.fail(err)
	}
	return t
}

// unixMicro returns 0 for the zero time.
func unixMicro(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMicro()
}

func (e *sourceEvent) isEnabled() bool { return e.schedule.Status == "ENABLED" }

// maxListedRuns bounds the due times in a warning.
const maxListedRuns = 10

// uncertainRuns describes the runs that the source had not completed when e was read, and that were due by the instant end. It
// returns "" if there are none. wasReadOnly is set if the source was read-only even then.
func (e *sourceEvent) uncertainRuns(end time.Time, wasReadOnly bool) string {
	var runs []string
	// LAST_EXECUTED is set before the run's thread starts, and also if the run fails.
	if !e.lastExecuted.IsZero() && (e.busy || wasReadOnly || e.readAt.Sub(e.lastExecuted) < 2*time.Second) {
		runs = append(runs, "started at "+e.lastExecuted.Format(time.DateTime))
	}
	end = end.Add(e.offset).UTC()
	after := e.altered.Add(-time.Second)
	if e.lastExecuted.After(after) {
		after = e.lastExecuted
	}
	for e.isEnabled() {
		due, ok := e.schedule.Next(after, time.UTC)
		if !ok || due.After(end) {
			break
		}
		if len(runs) == maxListedRuns {
			runs = append(runs, "and all later ones until "+end.Format(time.DateTime))
			break
		}
		runs, after = append(runs, "due at "+due.UTC().Format(time.DateTime)), due
	}
	if len(runs) == 0 {
		return ""
	}
	return fmt.Sprintf("Runs of %s may be missing, incomplete or repeated: %s (time zone %s). Check their effects",
		e.object, strings.Join(runs, ", "), e.schedule.TimeZone)
}

// eventRun is a run of an event that is under way. id is that of its process.
type eventRun struct {
	object
	id string
}

func (r eventRun) warning() string {
	return fmt.Sprintf("A run of %s was under way at the switch, and may be incomplete. Check its effects", r.object)
}

// runningEvents returns the runs at all gateways of a source that is Scree. For other sources, see sourceEvent.busy.
func (m *migration) runningEvents() (runs []eventRun) {
	if !m.from.isScree() {
		return nil
	}
	for _, row := range m.from.rows("SELECT id, db, state FROM information_schema.cluster_processlist WHERE command = 'Connect'") {
		if name, ok := strings.CutPrefix(row[2], schema.RunningEventState); ok && containsFold(m.databases, row[1]) {
			runs = append(runs, eventRun{object{"event", row[1], name}, row[0]})
		}
	}
	return runs
}

// awaitEventRuns gives the runs that are under way at the source some time to end.
func (m *migration) awaitEventRuns() {
	runs := m.runningEvents()
	for deadline := time.Now().Add(m.EventWait); len(runs) > 0 && time.Now().Before(deadline) && m.sleep(pollInterval); {
		now := m.runningEvents()
		runs = slices.DeleteFunc(runs, func(r eventRun) bool { return !slices.Contains(now, r) })
	}
}

// eventHandover moves the execution of events from the source to the cluster. Neither side can run them from the moment that the
// source is read-only until they are enabled in the cluster.
type eventHandover struct {
	// events was read just before the switch made the source read-only, at the local time began.
	events      []sourceEvent
	began       time.Time
	wasReadOnly bool
	// running has the runs that were under way then at a source that is Scree.
	running []eventRun
	// unblock, if not nil, is called once the cluster may run events, before they are enabled.
	unblock func()
}

// abortWarnings names the runs that may have failed while an aborted switch kept the source read-only.
func (h *eventHandover) abortWarnings() error {
	var warnings []error
	for _, run := range h.running {
		warnings = append(warnings, errors.New(run.warning()))
	}
	for _, e := range h.events {
		if text := e.uncertainRuns(e.readAt.Add(time.Since(h.began)-e.offset), false); text != "" {
			warnings = append(warnings, errors.New(text))
		}
	}
	return errors.Join(warnings...)
}

// finish enables the events that are enabled at the source, and names the runs that neither side is known to have completed.
func (h *eventHandover) finish(m *migration) (warnings []string) {
	var current []sourceEvent
	m.step("no event is enabled", func() {
		current = m.readEvents()
		delay := enableDelay(current)
		if m.from.isScree() && len(current) > 0 { // its last runs are unknown
			delay = schedulerLookback
		}
		if m.sleep(delay) && h.unblock != nil {
			h.unblock()
		}
	})
	if m.err != nil {
		return nil
	}
	var failed []error
	expired := map[object]bool{}
	events := slices.Clone(h.events)
	for _, e := range current {
		if !e.isEnabled() {
			continue
		}
		m.step(e.String()+" is not enabled", func() { expired[e.object] = m.enableEvent(&e) })
		failed, m.err = append(failed, m.err), nil // the others are enabled regardless
		if !slices.ContainsFunc(h.events, func(old sourceEvent) bool { return old.object == e.object && old.schedule == e.schedule }) {
			e.lastExecuted = time.Time{} // it was created or altered during the switch, so none of its runs is known to be complete
			events = append(events, e)
		}
	}
	end, scheduling := m.schedulerState()
	if m.err = errors.Join(append(failed, m.err)...); end.IsZero() {
		return nil
	}
	for _, run := range h.running {
		warnings = append(warnings, run.warning())
	}
	for _, e := range events {
		if text := e.uncertainRuns(end, h.wasReadOnly); text != "" {
			warnings = append(warnings, text)
		}
	}
	for _, e := range current {
		switch {
		case expired[e.object]:
			warnings = append(warnings, fmt.Sprintf("The schedule of %s has ended, so it stays disabled in the cluster", e.object))
		case e.isEnabled() && !scheduling:
			warnings = append(warnings, fmt.Sprintf("The cluster does not run %s while its event_scheduler is OFF", e.object))
		}
	}
	return warnings
}

// schedulerLookback exceeds the age of a due time for which the cluster's scheduler, which ticks every second, still starts a run.
const schedulerLookback = 1200 * time.Millisecond

// enableDelay returns how long to wait before enabling events, so that the cluster does not repeat the source's last runs.
func enableDelay(events []sourceEvent) (delay time.Duration) {
	for _, e := range events {
		if e.isEnabled() {
			delay = max(delay, e.lastExecuted.Add(schedulerLookback).Sub(e.readAt))
		}
	}
	return min(delay, schedulerLookback)
}

// schedulerState returns the cluster's time, and whether it runs events.
func (m *migration) schedulerState() (now time.Time, on bool) {
	row := m.to.record("SELECT UTC_TIMESTAMP(6) AS utc, @@global.event_scheduler AS state")
	return m.parseTime(row["utc"]), row["state"] == "ON" || row["state"] == "1"
}

// enableEvent enables the cluster's copy of an event, unless it has expired: without a further run, it would stay enabled for ever.
func (m *migration) enableEvent(e *sourceEvent) (expired bool) {
	name := m.to.value("SELECT definer FROM information_schema.events WHERE" +
		" status IN ('SLAVESIDE_DISABLED', 'REPLICA_SIDE_DISABLED')" +
		" AND event_schema = " + quoteText(e.db) + " AND event_name = " + quoteText(e.name))
	now, _ := m.schedulerState()
	if name == "" || m.err != nil {
		return false
	}
	status := "ENABLE"
	if _, again := e.schedule.Next(now.Add(e.offset), time.UTC); !again {
		if m.standbyChannel() == nil {
			return true
		}
		status, expired = "DISABLE", true // the former primary repeats this
	}
	m.alterEvent(e.object, name, status)
	return expired
}

// alterEvent sets the status of an event in the cluster. Without DEFINER, it would get the privileges of the user who alters it.
func (m *migration) alterEvent(event object, definer, status string) {
	at := strings.LastIndexByte(definer, '@')
	owner := account{definer[:max(at, 0)], definer[at+1:]}
	m.to.exec("ALTER DEFINER = " + owner.String() + " EVENT " + event.quoted() + " " + status)
}
