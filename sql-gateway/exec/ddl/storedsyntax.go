package ddl

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/redact"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Views and stored programs are stored as text, which every gateway parses. Until an upgrade is finalized, they may therefore use
// only the syntax of the earlier release.

// requireSyntax refuses a valid text if parse fails with only the active features.
func (s *Statement) requireSyntax(ctx context.Context, parse func(*feature.Gate) error) error {
	features := s.Catalog.Features()
	if features.Version() >= feature.Latest() || parse(features) == nil {
		return nil
	}
	return features.RequireVersion(ctx, feature.Latest(), "this syntax in a view or stored program")
}

// refuseCredentials keeps the keys of an object store out of a definition, which is shown, dumped and written to the binary log.
func refuseCredentials(text string, mode mysql.SQLMode) error {
	if redact.HasFileCredentials(text, mode) {
		return schema.NotSupported("credentials in a view or stored program that uses files: configure them for the servers")
	}
	return nil
}

// checkStoredQuery checks the printed query of a view.
func (s *Statement) checkStoredQuery(ctx context.Context, text string) error {
	if err := refuseCredentials(text, 0); err != nil {
		return err
	}
	return s.requireSyntax(ctx, func(g *feature.Gate) error { return dialect.CheckStored(text, g) })
}

// compileRoutine compiles a routine or event that is to be stored.
func (s *Statement) compileRoutine(ctx context.Context, h *program.Header, o *schema.Origin) (*program.Program, error) {
	if err := refuseCredentials(h.Body, syntax.ModeOf(o.SQLMode)); err != nil {
		return nil, err
	}
	p, err := interpreter.Compile(h, o, nil)
	if err != nil {
		return nil, err
	}
	return p, s.requireSyntax(ctx, func(g *feature.Gate) error {
		_, err := interpreter.Compile(h, o, g)
		return err
	})
}

// checkTrigger compiles a trigger that is to be stored.
func (s *Statement) checkTrigger(ctx context.Context, t *schema.Table, tr *schema.Trigger) error {
	if err := refuseCredentials(tr.Body, syntax.ModeOf(tr.SQLMode)); err != nil {
		return err
	}
	if _, err := interpreter.CompileTrigger(t, tr); err != nil {
		return err
	}
	return s.requireSyntax(ctx, func(g *feature.Gate) error {
		_, err := interpreter.CompileNewTrigger(t, tr, g)
		return err
	})
}
