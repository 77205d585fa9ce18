package node

import (
	"context"

	"github.com/pingcap/kvproto/pkg/debugpb"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/server/flight"
	"github.com/scree-db/scree/server/kvservice"
	"github.com/scree-db/scree/storage/kvclient"
)

// Dialer gives stores of this process by reference and dials others. Safe for concurrent use.
type Dialer struct {
	own   map[string]*Store
	conns channel.Pool
}

var _ kvclient.Dialer = (*Dialer)(nil)

// ownStore is a store in this process. Exchanges go through its port, as its rows for other stores do.
type ownStore struct {
	*kvservice.Service
	rowImporter
	flight.Exchanger
}

// InProcess reports that the caller shares memory and processors with the store.
func (ownStore) InProcess() bool { return true }

// NewDialer makes a dialer that calls the stores in own directly. Rows of others are streamed over Arrow Flight.
func NewDialer(own ...*Store) *Dialer {
	d := &Dialer{own: make(map[string]*Store, len(own)), conns: channel.Pool{Multiplex: true}}
	for _, s := range own {
		d.own[s.Addr()] = s
	}
	return d
}

// Dial implements kvclient.Dialer.
func (d *Dialer) Dial(_ context.Context, addr string) (kvclient.Store, error) {
	conn, err := d.conns.Conn(addr)
	if err != nil {
		return nil, err
	}
	if s := d.own[addr]; s != nil {
		return ownStore{s.Service(), s.importer, flight.NewExchanger(flight.NewClient(conn))}, nil
	}
	return newRemote(conn), nil
}

// Debug reaches a store's debugging interface.
func (d *Dialer) Debug(addr string) (debugpb.DebugClient, error) {
	conn, err := d.conns.Conn(addr)
	if err != nil {
		return nil, err
	}
	return debugpb.NewDebugClient(conn), nil
}

// UseTLS has connections use certificates. Call it before there are any.
func (d *Dialer) UseTLS(m *certificate.Mutual) { d.conns.TLS = m }

// UseRouter lets connections bypass broken links. Call it before there are any.
func (d *Dialer) UseRouter(r *channel.Router) { d.conns.Router = r }

// Close closes connections.
func (d *Dialer) Close() error { return d.conns.Close() }

// LocalStore returns the store in this process, or the zero value unless there is exactly one.
func (c *Cluster) LocalStore() kvclient.LocalStore {
	if len(c.stores) != 1 {
		return kvclient.LocalStore{}
	}
	s, demand := c.stores[0], c.Demand()
	local := kvclient.LocalStore{ID: s.id, AwaitAcknowledged: s.raft.AwaitAcknowledged}
	if demand != nil {
		local.NoteMultiRegionCommit, local.NoteCommitRegions = demand.RecordCommit, c.demand.recordCommit
	}
	return local
}

// rowImporter has the methods for bulk loads that both kinds of stores offer.
type rowImporter interface {
	kvclient.Importer
	kvclient.RowImporter
}
