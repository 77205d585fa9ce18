package node

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/storage/engine"
)

// driver is the placement driver of this process. Its etcd reads the certificates of authorities once: when these change, the placement driver is
// started anew, and the process goes on. Of several, one after another does so.
type driver struct {
	tls     *certificate.Mutual
	log     *slog.Logger
	removed chan struct{} // closed when others have removed it
	end     context.CancelFunc
	done    sync.WaitGroup

	mu     sync.RWMutex
	server *pd.Server
}

const (
	// authorityPoll is how often the certificates of authorities are looked at, and the time between members that start anew.
	authorityPoll = 5 * time.Second
	// driverTimeout bounds a start of the placement driver within the process.
	driverTimeout = time.Minute
)

// driverReserve is how much space a placement driver keeps for the time when its disk is full: etcd ends the process if it cannot write.
const driverReserve = 256 << 20

// startDriver starts a placement driver. dir is where it keeps space in reserve; empty: stores of this process do so.
func startDriver(ctx context.Context, o pd.Options, dir string) (*driver, error) {
	d := &driver{tls: o.TLS, log: o.Logger, removed: make(chan struct{})}
	var disk *engine.Disk
	var err error
	if dir != "" {
		if disk, err = engine.NewDisk(nil, dir, driverReserve, o.Logger); err != nil {
			return nil, err
		}
	}
	if d.server, err = pd.Start(ctx, o); err != nil {
		if disk != nil {
			err = errors.Join(err, disk.Close())
		}
		return nil, err
	}
	running, end := context.WithCancel(context.Background())
	d.end = end
	d.done.Go(func() { d.run(running) })
	if disk != nil {
		d.done.Go(func() { d.keepSpace(running, disk) })
	}
	return d, nil
}

// keepSpace looks after the reserve until ctx is done.
func (d *driver) keepSpace(ctx context.Context, disk *engine.Disk) {
	tick := time.NewTicker(healthEvery)
	defer tick.Stop()
	for {
		if err := disk.MaintainReserve(); err != nil {
			d.log.Warn("cannot adjust the reserved disk space", "err", err)
		}
		select {
		case <-ctx.Done():
			if err := disk.Close(); err != nil {
				d.log.Warn("cannot close the disk", "err", err)
			}
			return
		case <-tick.C:
		}
	}
}

func (d *driver) current() *pd.Server {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.server
}

// TS is pd.Server's.
func (d *driver) TS(ctx context.Context) (ts uint64, ok bool, err error) { return d.current().TS(ctx) }

// run follows the authorities until ctx is done, or the placement driver is removed.
func (d *driver) run(ctx context.Context) {
	known := d.tls.Authorities()
	tick := time.NewTicker(authorityPoll)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-d.current().Removed():
			close(d.removed)
			return
		case <-tick.C:
		}
		now := d.tls.Authorities()
		if now == nil || now.Equal(known) {
			continue
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Duration(d.current().Turn()) * authorityPoll):
		}
		d.log.Info("the placement driver starts anew for the new certificate authority")
		for err := d.restart(ctx); err != nil; err = d.restart(ctx) {
			d.log.Error("the placement driver does not start with the new certificate authority; trying again", "err", err)
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
		known = now
	}
}

func (d *driver) restart(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, driverTimeout)
	defer cancel()
	next, err := d.current().Restart(ctx)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.server = next
	return nil
}

// Close stops the placement driver.
func (d *driver) Close() error {
	d.end()
	d.done.Wait()
	return d.current().Close()
}
