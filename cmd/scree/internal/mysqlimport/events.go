package mysqlimport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// sourceEvent is the state of an event at the source. The source schedules by the wall clock of the event's time zone, so all times
// are wall-clock times of that zone, represented as UTC.
type sourceEvent struct {
	object
	schedule schema.Schedule
	// offset is the UTC offset of the zone at the time readAt.
	offset                time.Duration
	readAt                time.Time
	lastExecuted, altered time.Time
	// busy is set if a thread of the source's scheduler may be running the event.
	busy bool
}

// readEvents returns the events of the databases.
func readEvents(ctx context.Context, from querier, databases []string) (events []sourceEvent, err error) {
	var names []string
	for _, db := range databases {
		names = append(names, quoteText(db))
	}
	rows, err := queryRows(ctx, from, "SELECT event_schema, event_name, definer, status, time_zone, interval_value, interval_field,"+
		" execute_at, starts, ends, last_executed, last_altered, UTC_TIMESTAMP(6), CONVERT_TZ(UTC_TIMESTAMP(6), '+00:00', time_zone)"+
		" FROM information_schema.events WHERE event_schema IN ("+strings.Join(names, ", ")+") ORDER BY 1, 2")
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	threads, err := queryRows(ctx, from, "SELECT user, db FROM information_schema.processlist WHERE command = 'Connect'")
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		e := sourceEvent{object: object{"event", row[0], row[1]}}
		var at, starts, ends, utc time.Time
		for i, into := range []*time.Time{&at, &starts, &ends, &e.lastExecuted, &e.altered, &utc, &e.readAt} {
			if text := row[7+i]; text != "" {
				if *into, err = time.Parse(time.DateTime, text); err != nil {
					return nil, fmt.Errorf("%s: %w", e.object, err)
				}
			}
		}
		if e.readAt.IsZero() {
			return nil, fmt.Errorf("%s has the unknown time zone %s", e.object, row[4])
		}
		e.offset = e.readAt.Sub(utc)
		e.altered = e.altered.Add(e.offset) // unlike the others, it is in the session's time zone
		e.schedule = schema.Schedule{
			Status: row[3], TimeZone: row[4], Every: row[5], Unit: strings.ToLower(row[6]),
			At: unixMicro(at), Starts: unixMicro(starts), Ends: unixMicro(ends),
		}
		e.busy = slices.ContainsFunc(threads, func(t []string) bool { return strings.HasPrefix(row[2], t[0]+"@") || t[1] == e.db })
		events = append(events, e)
	}
	return events, nil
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

// eventHandover moves the execution of events from the source to the cluster. Neither side can run them from the moment that the
// source is read-only until they are enabled in the cluster.
type eventHandover struct {
	// events was read just before the switch made the source read-only, at the local time began.
	events      []sourceEvent
	began       time.Time
	wasReadOnly bool
}

// abortWarnings names the runs that may have failed while an aborted switch kept the source read-only.
func (h *eventHandover) abortWarnings() error {
	var warnings []error
	for _, e := range h.events {
		if text := e.uncertainRuns(e.readAt.Add(time.Since(h.began)-e.offset), false); text != "" {
			warnings = append(warnings, errors.New(text))
		}
	}
	return errors.Join(warnings...)
}

// finish enables the events that are enabled at the source, and names the runs that neither side is known to have completed.
func (h *eventHandover) finish(ctx context.Context, from, to querier, databases []string) (warnings []string, err error) {
	current, err := readEvents(ctx, from, databases)
	if err != nil {
		return nil, fmt.Errorf("no event is enabled: source: %w", err)
	}
	if err := clock.Sleep(ctx, enableDelay(current)); err != nil {
		return nil, fmt.Errorf("no event is enabled: %w", err)
	}
	var failed []error
	expired := map[object]bool{}
	events := slices.Clone(h.events)
	for _, e := range current {
		if !e.isEnabled() {
			continue
		}
		if expired[e.object], err = enableEvent(ctx, to, &e); err != nil {
			failed = append(failed, fmt.Errorf("%s is not enabled: %w", e.object, err))
		}
		if !slices.ContainsFunc(h.events, func(old sourceEvent) bool { return old.object == e.object && old.schedule == e.schedule }) {
			e.lastExecuted = time.Time{} // it was created or altered during the switch, so none of its runs is known to be complete
			events = append(events, e)
		}
	}
	if len(events) == 0 {
		return nil, nil
	}
	end, scheduling, err := schedulerState(ctx, to)
	if err != nil {
		return nil, errors.Join(append(failed, err)...)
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
	return warnings, errors.Join(failed...)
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
func schedulerState(ctx context.Context, to querier) (now time.Time, on bool, err error) {
	row, err := queryRow(ctx, to, "SELECT UTC_TIMESTAMP(6) AS utc, @@global.event_scheduler AS state")
	if err != nil {
		return now, false, err
	}
	now, err = time.Parse(time.DateTime, row["utc"])
	return now, row["state"] == "ON" || row["state"] == "1", err
}

// enableEvent enables the cluster's copy of an event, unless it has expired: without a further run, it would stay enabled for ever.
func enableEvent(ctx context.Context, to querier, e *sourceEvent) (expired bool, err error) {
	definers, err := queryStrings(ctx, to, "SELECT definer FROM information_schema.events WHERE status = 'SLAVESIDE_DISABLED'"+
		" AND event_schema = "+quoteText(e.db)+" AND event_name = "+quoteText(e.name))
	if err != nil || len(definers) == 0 {
		return false, err
	}
	now, _, err := schedulerState(ctx, to)
	if err != nil {
		return false, err
	}
	if _, again := e.schedule.Next(now.Add(e.offset), time.UTC); !again {
		return true, nil
	}
	// Without DEFINER, the event would run with the privileges of the user who altered it.
	at := strings.LastIndexByte(definers[0], '@')
	definer := account{definers[0][:max(at, 0)], definers[0][at+1:]}
	return false, sqlclient.Exec(ctx, to, "ALTER DEFINER = "+definer.String()+" EVENT "+e.quoted()+" ENABLE")
}
