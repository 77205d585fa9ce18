package session

import (
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// quotas counts what accounts with limits by the hour do at this gateway: MAX_CONNECTIONS_PER_HOUR, MAX_QUERIES_PER_HOUR, MAX_UPDATES_PER_HOUR.
type quotas struct {
	mu     sync.Mutex
	byName map[account.Name]*usage
}

// usage is what an account has done in the hour that began with since. New limits begin it anew.
type usage struct {
	since  time.Time
	limits account.HourlyLimits
	done   account.HourlyLimits
}

// use counts for an account, and refuses what is over one of its limits.
func (q *quotas) use(a *account.Account, now time.Time, connections, queries, updates int64) error {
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
		{"max_connections_per_hour", connections, a.Hourly.Connections, &u.done.Connections},
		{"max_questions", queries, a.Hourly.Queries, &u.done.Queries},
		{"max_updates", updates, a.Hourly.Updates, &u.done.Updates},
	} {
		if c.limit > 0 && c.more > 0 && *c.done >= c.limit {
			return mysql.NewErr(mysql.ErrUserLimitReached, a.User, c.name, c.limit)
		}
		*c.done += c.more
	}
	return nil
}

// reset begins all hours anew: FLUSH PRIVILEGES.
func (q *quotas) reset() {
	q.mu.Lock()
	defer q.mu.Unlock()
	clear(q.byName)
}

// countUse counts a statement for the session's account.
func (s *Session) countUse(st *statement) error {
	a := s.access().Account
	if a == nil || a.Hourly == (account.HourlyLimits{}) || s.everything {
		return nil
	}
	updates := int64(0)
	if st.effect == writesRows || st.effect == definesSchema || changesAccounts(st.node) {
		updates = 1
	}
	return s.srv.auth.quotas.use(a, time.Now(), 0, 1, updates)
}
