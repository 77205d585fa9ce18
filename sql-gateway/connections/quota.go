package connections

import (
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// Quotas enforces MAX_CONNECTIONS_PER_HOUR, MAX_QUERIES_PER_HOUR and MAX_UPDATES_PER_HOUR. Each gateway counts separately. It is
// safe for concurrent use: mu guards byName and the usage values in it.
type Quotas struct {
	mu     sync.Mutex
	byName map[account.Name]*usage
}

// usage holds an account's counters for the hour that began at since. A change of the limits starts a new hour.
type usage struct {
	since  time.Time
	limits account.HourlyLimits
	used   account.HourlyLimits
}

// Use adds to an account's counters. It returns an error if that would exceed one of the account's limits.
func (q *Quotas) Use(a *account.Account, now time.Time, connections, queries, updates int64) error {
	if a.Hourly == (account.HourlyLimits{}) {
		return nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.byName == nil {
		q.byName = make(map[account.Name]*usage)
	}
	u := q.byName[a.Name]
	if u == nil || u.limits != a.Hourly || now.Sub(u.since) >= time.Hour {
		u = &usage{since: now, limits: a.Hourly}
		q.byName[a.Name] = u
	}
	for _, c := range []struct {
		name        string
		more, limit int64
		done        *int64
	}{
		{"max_connections_per_hour", connections, a.Hourly.Connections, &u.used.Connections},
		{"max_questions", queries, a.Hourly.Queries, &u.used.Queries},
		{"max_updates", updates, a.Hourly.Updates, &u.used.Updates},
	} {
		if c.limit > 0 && c.more > 0 && *c.done >= c.limit {
			return mysql.NewErr(mysql.ErrUserLimitReached, a.User, c.name, c.limit)
		}
		*c.done += c.more
	}
	return nil
}

// Reset clears all counters, for FLUSH PRIVILEGES.
func (q *Quotas) Reset() {
	q.mu.Lock()
	defer q.mu.Unlock()
	clear(q.byName)
}
