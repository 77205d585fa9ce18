package replica

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"
)

// heartbeatMax bounds the heartbeat period that a source is asked for. The dump thread of an idle source notices a closed
// connection only when it sends a heartbeat.
const heartbeatMax = time.Second

var errSyncerClosed = errors.New("the connection for the binary log is closed")

// newSyncer returns a BinlogSyncer that connects only once.
//
// When a syncer is closed or retries, it opens a second connection to send KILL with the ID of the first. After a restart or a
// failover of the source, or behind a proxy, that ID belongs to an unrelated session. The second dial therefore fails, and closes
// the first connection instead. That also wakes the syncer's reader, for which Close waits.
func newSyncer(cfg replication.BinlogSyncerConfig) *replication.BinlogSyncer {
	var first net.Conn // the syncer dials under its mutex
	cfg.HeartbeatPeriod = min(cfg.HeartbeatPeriod, heartbeatMax)
	cfg.Dialer = func(ctx context.Context, network, address string) (_ net.Conn, err error) {
		if first != nil {
			return nil, errors.Join(errSyncerClosed, first.Close())
		}
		first, err = new(net.Dialer).DialContext(ctx, network, address)
		return first, err
	}
	return replication.NewBinlogSyncer(cfg)
}
