package coordination

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/clock"
)

// A gateway that changes the schema writes schemaNoticeKey, and the others watch it. A notice is only a hint: gateways also poll
// the catalog.

// rewatchEvery bounds the life of a watch, which stays silent after the placement driver has returned to an older state.
const rewatchEvery = time.Minute

// NotifySchemaChange sends a notice to the other gateways in the background. Notices that are pending together are sent as one.
func (m *Member) NotifySchemaChange() {
	select {
	case m.notices <- struct{}{}:
	default:
	}
}

// FollowSchemaChanges starts to send this gateway's notices, and calls wake for those of the others, until the member is closed.
func (m *Member) FollowSchemaChanges(wake func()) {
	m.wg.Go(m.sendNotices)
	m.wg.Go(func() {
		for {
			if failed := m.watchNotices(wake); failed && clock.Sleep(m.ctx, retryEvery) != nil {
				return
			}
		}
	})
}

func (m *Member) noticeValue() string { return strconv.Itoa(int(m.Number())) }

func (m *Member) sendNotices() {
	for {
		select {
		case <-m.ctx.Done():
			return
		case <-m.notices:
		}
		ctx, cancel := context.WithTimeout(m.ctx, requestMax)
		if _, err := m.etcd.Put(ctx, schemaNoticeKey, m.noticeValue()); err != nil {
			m.log.Debug("cannot notify other gateways of a schema change; they will poll", "err", err)
		}
		cancel()
	}
}

// watchNotices reports whether the watch has ended before its time.
func (m *Member) watchNotices(wake func()) (failed bool) {
	ctx, cancel := context.WithTimeout(m.ctx, rewatchEvery)
	defer cancel()
	isOthers := func(e *clientv3.Event) bool { return string(e.Kv.Value) != m.noticeValue() }
	for resp := range m.etcd.Watch(ctx, schemaNoticeKey) {
		if slices.ContainsFunc(resp.Events, isOthers) {
			wake()
		}
	}
	return !errors.Is(ctx.Err(), context.DeadlineExceeded)
}
