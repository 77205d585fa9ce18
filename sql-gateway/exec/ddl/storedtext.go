package ddl

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/redact"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// refuseCredentials keeps the keys of an object store out of a definition, which is shown, dumped and written to the binary log.
func refuseCredentials(text string, mode mysql.SQLMode) error {
	if redact.HasFileCredentials(text, mode) {
		return schema.NotSupported("credentials in a view or stored program that uses files: configure them for the servers")
	}
	return nil
}

// compileRoutine compiles a routine or event that is to be stored.
func compileRoutine(h *program.Header, o *schema.Origin) (*program.Program, error) {
	if err := refuseCredentials(h.Body, syntax.ModeOf(o.SQLMode)); err != nil {
		return nil, err
	}
	return interpreter.Compile(h, o)
}

// checkTrigger compiles a trigger that is to be stored.
func checkTrigger(t *schema.Table, tr *schema.Trigger) error {
	if err := refuseCredentials(tr.Body, syntax.ModeOf(tr.SQLMode)); err != nil {
		return err
	}
	_, err := interpreter.CompileTrigger(t, tr)
	return err
}
