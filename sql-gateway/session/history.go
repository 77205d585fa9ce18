package session

import (
	"context"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/binding"
	"github.com/scree-db/scree/sql-gateway/exec/read"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/observe/diagnosis"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
)

// identify computes the statement's digest if it has none yet.
func (s *Session) identify(st *statement) binding.Statement {
	if st.digest == nil {
		st.digest = s.gw.Insight.Digest(st.digestText(), s.parser.mode)
	}
	return binding.Statement{Node: st.syntax(), Digest: st.digest, DB: s.db}
}

// shapeOf returns the shape of a statement without its plan.
func (s *Session) shapeOf(st *statement) *history.Shape {
	c, id := st.cache, s.identify(st)
	if c != nil && c.shape != nil && c.shapeDB == s.db {
		return c.shape
	}
	shape := id.Shape(&s.gw.History.Local.Shapes, nil)
	if c != nil {
		c.shape, c.shapeDB = shape, s.db
	}
	return shape
}

// countPlan records that the statement runs a plan. usage may be nil.
func (e *execution) countPlan(usage *read.PlanUsage) {
	if e.m.fullScan = usage.Count(); e.m.shape != nil && usage != nil && usage.Shape != nil {
		e.m.shape, e.m.demand = usage.Shape, usage.Demand
		e.s.process.SetShape(usage.Shape)
	}
}

// recordHistory adds a statement that has ended to the activity history.
func (s *Session) recordHistory(st *statement, m *measurement, ended *insight.Statement) {
	one := history.Executions{Count: 1, Examined: ended.Examined, Longest: ended.Took, Times: ended.Waits}
	if m.demand > 0 {
		one.Demand = history.Stat{Count: 1, Sum: m.demand, Max: m.demand}
	}
	if ended.Code != 0 {
		one.Errors = 1
	} else if st.effect != effect.ReadsRows && st.effect != effect.WritesRows {
		s.recordEvent(st, ended)
	}
	s.gw.History.Local.Statement(m.shape, history.Origin{User: ended.User, Host: ended.Host}, &one)
}

// recordEvent records a successful statement that has changed the schema, a setting or the server.
func (s *Session) recordEvent(st *statement, ended *insight.Statement) {
	h, kind := s.gw.History.Local, history.Admin
	switch auditKind(st) {
	case audit.Variable:
		for _, v := range st.node.(*dialect.SetStmt).Variables {
			if name := strings.ToLower(v.Name); v.IsSystem && (v.IsGlobal || v.IsInstance) {
				value, _ := s.sysVar(name, true)
				if strings.ContainsAny(value, " \t\n'\"(") { // it may be SQL, as in init_connect
					value = "?"
				}
				h.Event(history.Setting, "User %s set the global variable %s to %q.", ended.User, name, value)
			}
		}
		return
	case audit.Schema:
		if kind = history.DDL; !effect.EndsTransaction(st.node) { // a temporary table
			return
		}
	case audit.Admin, audit.Kill:
		if _, mostlyReads := st.node.(*ast.AdminStmt); mostlyReads {
			return
		}
	default:
		return
	}
	h.Event(kind, "User %s ran for %s: %s", ended.User, ended.Took.Round(time.Millisecond), st.digest.Text)
}

// History implements infoschema.Activity.
func (src source) History() *diagnosis.Cluster { return src.e.s.gw.History }

// Viewer implements infoschema.Activity.
func (src source) Viewer() history.Viewer { return src.e.s.viewer(src.Access()) }

func (s *Session) viewer(access *account.Access) history.Viewer {
	return history.Viewer{User: s.user(), All: s.unrestricted || access.Has(account.Process), Reads: func(db, table string) bool {
		whole, _ := access.Table(strings.ToLower(db), strings.ToLower(table))
		return s.unrestricted || whole&account.Select != 0
	}}
}

// Diagnose explains a period to the session's user. The session must be idle, and must have run a statement.
func (s *Session) Diagnose(ctx context.Context, p history.Period) (*diagnosis.Report, error) {
	r, err := s.gw.History.Report(ctx, p, s.gw.Clock.Now(), s.viewer(s.cachedAccess))
	if err != nil {
		return nil, err
	}
	for _, st := range r.Statements {
		if b := s.gw.Catalog.Current().Binding(st.Digest, st.DB); b != nil {
			st.Pinned = true
			for _, plan := range st.Plans {
				plan.Pinned = plan.Shape.ID == b.PlanDigest || plan.Shape.Outline == binding.EncodeOutline(&b.Outline)
			}
		}
	}
	return r, nil
}
