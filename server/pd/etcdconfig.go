package pd

import (
	"cmp"
	"time"

	"github.com/scree-db/scree/internal/overload"
)

// EtcdConfig tunes a member's embedded etcd and the election of the leader. Zero values select the defaults.
type EtcdConfig struct {
	// ElectionTimeout is how long etcd's members wait for their leader: between once and twice this time.
	ElectionTimeout time.Duration
	// Lease is how long the other placement drivers wait for an unresponsive leader, in whole seconds.
	Lease time.Duration
	// QuotaBytes is the size of etcd's database at which etcd refuses writes.
	QuotaBytes int64
}

// The defaults of EtcdConfig.
const (
	DefaultElectionTimeout = time.Second
	DefaultLease           = 3 * time.Second
	DefaultQuotaBytes      = 2 << 30
)

func (c EtcdConfig) withDefaults() EtcdConfig {
	return EtcdConfig{
		ElectionTimeout: cmp.Or(c.ElectionTimeout, DefaultElectionTimeout),
		Lease:           cmp.Or(c.Lease, DefaultLease),
		QuotaBytes:      cmp.Or(c.QuotaBytes, DefaultQuotaBytes),
	}
}

// etcdTick is the interval of etcd's heartbeats. It does not grow with the election timeout, so that members with a shorter one can
// be in the same cluster.
const etcdTick = 50 * time.Millisecond

// attemptTimeout bounds one attempt to acquire or renew the lease, because a request to an etcd leader that has stopped is lost.
func (c EtcdConfig) attemptTimeout() time.Duration {
	return overload.Stretch(max(c.ElectionTimeout, time.Second))
}

// detachTimeout is how long a member may be without a quorum before it refuses clients. It exceeds the time of an election.
func (c EtcdConfig) detachTimeout() time.Duration {
	return overload.Stretch(2*c.ElectionTimeout + time.Second)
}
