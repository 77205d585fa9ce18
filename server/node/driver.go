package node

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/storage/engine"
)

// driver runs the placement driver of this process. The embedded etcd reads the CA certificates only at startup, so driver restarts
// the placement driver in place when they change. The members of a cluster restart one after another. It also stops the
// placement driver while that has no room on the disk.
//
// The Cluster owns the driver. mu guards server, which only the run goroutine replaces. Close waits for the goroutines to exit
// before it closes the server.
type driver struct {
	tls     *certificate.Mutual
	log     *slog.Logger
	refused func(error) // called when this member can no longer serve its cluster
	cancel  context.CancelFunc
	done    sync.WaitGroup

	mu     sync.RWMutex
	server *pd.Server
}

const (
	// caPollInterval is how often the CA certificates are checked for changes. It is also the delay between the restarts of
	// successive members.
	caPollInterval = 5 * time.Second
	// driverTimeout bounds an in-process restart of the placement driver.
	driverTimeout = time.Minute
)

// driverReserve is the disk space that a placement driver without stores reserves for when its disk fills up.
const driverReserve = 256 << 20

// startDriver starts a placement driver. dir is the directory in which it reserves disk space. It is empty if the stores of this
// process maintain the reserve.
func startDriver(ctx context.Context, o pd.Options, dir string, refused func(error)) (*driver, error) {
	d := &driver{tls: o.TLS, log: o.Logger, refused: refused}
	var disk *engine.Disk
	var err error
	if dir != "" {
		if disk, err = engine.NewDisk(hostFS(), dir, driverReserve, o.Logger); err != nil {
			return nil, err
		}
	}
	if d.server, err = pd.Start(ctx, o); err != nil {
		if disk != nil {
			err = errors.Join(err, disk.Close())
		}
		return nil, err
	}
	running, cancel := context.WithCancel(context.Background())
	d.cancel = cancel
	d.done.Go(func() { d.run(running) })
	if disk != nil {
		d.done.Go(func() { d.maintainReserve(running, disk) })
	}
	return d, nil
}

// maintainReserve adjusts the reserved disk space periodically until ctx is done.
func (d *driver) maintainReserve(ctx context.Context, disk *engine.Disk) {
	tick := clock.NewTicker(healthEvery)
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

// TS calls pd.Server.TS on the current server.
func (d *driver) TS(ctx context.Context) (ts uint64, ok bool, err error) { return d.current().TS(ctx) }

// run restarts the placement driver whenever the CA certificates change or it runs out of room. It returns when ctx is done or the
// member is removed.
func (d *driver) run(ctx context.Context) {
	known := d.tls.Authorities()
	tick := clock.NewTicker(caPollInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-d.current().Removed():
			d.refused(pd.ErrRemoved)
			return
		case err := <-d.current().Mistaken():
			d.refused(err)
			return
		case err := <-d.current().OutOfRoom():
			d.log.Error("stopping the placement driver until its disk has space", "err", err)
			if err := d.current().CloseUntilRoom(ctx); ctx.Err() != nil {
				return
			} else if err != nil {
				d.log.Warn("cannot wait for disk space", "err", err)
			}
		case <-tick.C:
			now := d.tls.Authorities()
			if now == nil || now.Equal(known) {
				continue
			}
			if clock.Sleep(ctx, time.Duration(d.current().Turn())*caPollInterval) != nil {
				return
			}
			d.log.Info("restarting the placement driver to load new CA certificates")
			known = now
		}
		for err := d.restart(ctx); err != nil; err = d.restart(ctx) {
			if errors.Is(err, pd.ErrRemoved) {
				d.refused(err)
				return
			}
			if ctx.Err() != nil {
				return
			}
			d.log.Error("cannot restart the placement driver; retrying", "err", err)
			if clock.Sleep(ctx, caPollInterval) != nil {
				return
			}
		}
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
	d.cancel()
	d.done.Wait()
	return d.current().Close()
}
