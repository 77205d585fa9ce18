package session_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// countingPlacement counts a gateway's timestamp requests.
type countingPlacement struct {
	kvclient.Placement
	requests atomic.Int64
}

func (p *countingPlacement) TS(ctx context.Context) (uint64, error) {
	p.requests.Add(1)
	return p.Placement.TS(ctx)
}

// In a transaction, a statement that locks rows by key sees their latest versions without fetching a timestamp. Other locking
// statements need one.
func TestLocksNeedNoTimestamps(t *testing.T) {
	parallel(t)
	placement := &countingPlacement{Placement: placementOf(t)}
	client := kvclient.New(placement, flushesOf(t), kvclient.Options{})
	cleanup(t, func() { require.NoError(t, client.Close()) })
	cfg := serverOf(t).cfg
	cfg.Client, cfg.GatewayID, cfg.SlowLog.Path = client, t.Name(), ""
	c, other := connect(t, startGateway(t, cfg)), connect(t, serverOf(t))
	c.exec(t, "create database stamps")
	defer other.exec(t, "drop database stamps")
	sqltest.Exec(t, c,
		"create table stamps.t (id int primary key, v int, unique (v))", "insert into stamps.t values (1, 10), (2, 20), (3, 30), (4, 40)",
		"create table stamps.p (id int primary key)",
		"create table stamps.c (id int primary key, p int, foreign key (p) references stamps.p (id))",
		"insert into stamps.p values (1), (2)", "insert into stamps.c values (1, 1)")
	require.Equal(t, int64(4), other.ask(t, "select count(*) from stamps.t"))

	c.exec(t, "begin")
	require.Equal(t, int64(10), c.ask(t, "select v from stamps.t where id = 1"))
	for _, text := range []string{
		"update stamps.t set v = v + 1 where id = 1", "select * from stamps.t where id = 1 for update",
		"insert into stamps.t values (N, N)",
	} {
		noRequest := false // retry, because background work also fetches timestamps
		for n := 100; n < 200 && !noRequest; n++ {
			before := placement.requests.Load()
			c.exec(t, strings.ReplaceAll(text, "N", fmt.Sprint(n)))
			noRequest = placement.requests.Load() == before
		}
		require.True(t, noRequest, text)
	}
	c.exec(t, "delete from stamps.t where id >= 100")
	c.exec(t, "update stamps.t set v = 11 where id = 1")
	for _, s := range []struct{ before, text string }{
		{"update stamps.t set v = 21 where id = 2", "update stamps.t set v = v + 1 where id = 2"},
		{"update stamps.t set v = 31 where id = 3", "update stamps.t set v = v + 1 where id in (3, 4)"},
		{"insert into stamps.t values (6, 60)", "update stamps.t set v = v + 1 where v = 60"},
		{"delete from stamps.c", "delete from stamps.p where id = 1"},
	} {
		other.exec(t, s.before)
		c.exec(t, s.text)
	}
	other.exec(t, "insert into stamps.t values (7, 70)")
	_, err := c.ExecContext(t.Context(), "insert into stamps.t values (8, 70)")
	requireCode(t, 1062, err)
	c.exec(t, "commit")
	require.Equal(t, int64(11+22+32+41+61+70), other.ask(t, "select sum(v) from stamps.t"))
	require.Equal(t, int64(1), other.ask(t, "select count(*) from stamps.p"))
}
