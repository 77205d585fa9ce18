package sqlserver

import (
	"context"
	"time"

	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/observe/diagnosis"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/observe/sampler"
	"github.com/scree-db/scree/sql-gateway/session"
)

func (s *Server) newHistory() *diagnosis.Cluster {
	g := s.gw
	c := &diagnosis.Cluster{Local: s.cfg.History, Sign: g.Peers.SignHistoryRequest}
	if c.Local == nil {
		self := history.Process{Name: g.Peers.Self.Addr, Release: g.Release, Started: g.Started}
		c.Local = history.Open(history.Options{Process: self, Now: g.Clock.Now, Log: g.Log})
	}
	if g.Instances != nil {
		c.Client, c.List = g.Instances, g.Instances.List
	}
	return c
}

func (s *Server) startRecording() {
	g := s.gw
	sessions := &sampler.Sampler{
		History: g.History.Local, Connections: g.Connections, Insight: g.Insight, Client: g.Client, Catalog: g.Catalog, Peers: g.Peers,
		Redacts: g.Redact.Load, Now: time.Now, Log: g.Log,
		Queued: func() (slot, memory int) {
			return g.Slots.Stats().Waiting, g.Packets.Stats().Waiting + g.Admission.Stats().Waiting
		},
	}
	g.Tasks.Start(sessions.Run)
	if s.cfg.History == nil {
		g.Tasks.Start(g.History.Local.Run)
	}
}

// History returns the activity history of the cluster.
func (s *Server) History() *diagnosis.Cluster { return s.gw.History }

// Diagnose explains a period to the user of a connection; see session.Session.Diagnose.
func (s *Server) Diagnose(ctx context.Context, conn uint64, p history.Period) (*diagnosis.Report, error) {
	ses, ok := s.sessions.Load(conn)
	if !ok {
		return nil, connections.NoSuchThread(conn)
	}
	return ses.(*session.Session).Diagnose(ctx, p)
}
