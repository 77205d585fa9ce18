package replica

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"

	binlog "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/tablediff"
)

// SourceCatalog reads the current definitions of a source's tables.
type SourceCatalog interface {
	// Table returns the definition of a table, with TIMESTAMP defaults in UTC. It returns nil if there is no such base table.
	Table(db, name string) (*tablediff.Table, error)
	// End returns the end of the source's log.
	End() (Position, error)
	// CaseSensitive reports whether the source has lower_case_table_names = 0.
	CaseSensitive() bool
	Close() error
}

// sourceCatalog is the SourceCatalog of a MySQL or MariaDB server.
type sourceCatalog struct {
	*sourceConn
	caseSensitive bool
}

// Catalog implements Stream.
func (s *logStream) Catalog(ctx context.Context) (SourceCatalog, error) {
	c := connect(ctx, s.ch)
	if c.query(catalogSettings); c.err != nil {
		c.Close()
		return nil, c.err
	}
	return &sourceCatalog{c, s.server.caseSensitive}, nil
}

// catalogSettings keep lock waits short, because the source's clients may queue behind them.
const catalogSettings = "SET time_zone = '+00:00', lock_wait_timeout = 1"

// sourceCode returns the code of an error that the source has sent, or 0.
func sourceCode(err error) uint16 {
	if answer, ok := errors.AsType[*binlog.MyError](err); ok {
		return answer.Code
	}
	return 0
}

// Table implements SourceCatalog.
func (c *sourceConn) Table(db, name string) (*tablediff.Table, error) {
	quoted := sqlquote.Identifier(db) + "." + sqlquote.Identifier(name)
	created, columns := c.row("SHOW CREATE TABLE "+quoted), c.query("SHOW FULL COLUMNS FROM "+quoted)
	err := c.takeError()
	switch code := sourceCode(err); {
	case code == binlog.ER_NO_SUCH_TABLE, code == binlog.ER_BAD_DB_ERROR, err == nil && created["View"] != "":
		return nil, nil
	case err != nil:
		return nil, err
	case created["Create Table"] == "":
		return nil, errors.New("the source has sent no definition")
	}
	t := &tablediff.Table{DB: db, Name: name, Definition: created["Create Table"]}
	for _, row := range columns {
		col := tablediff.Column{
			Name: row["Field"], Kind: tablediff.KindOf(row["Type"]), Collation: row["Collation"], Nullable: row["Null"] == "YES",
			ExcessDigits: true,
		}
		if _, rest, ok := strings.Cut(row["Type"], ","); ok && (col.Kind == "decimal" || col.Kind == "double") {
			col.Scale, _, _ = strings.Cut(rest, ")")
		}
		extra := strings.ToUpper(row["Extra"])
		col.Stored = strings.Contains(extra, "STORED GENERATED") || extra == "PERSISTENT"
		col.Generated = col.Stored || strings.Contains(extra, "VIRTUAL")
		t.Columns = append(t.Columns, col)
	}
	return t, nil
}

// End implements SourceCatalog.
func (c *sourceConn) End() (Position, error) {
	row := c.row("SHOW BINARY LOG STATUS")
	if sourceCode(c.err) == binlog.ER_PARSE_ERROR {
		c.err = nil
		row = c.row("SHOW MASTER STATUS")
	}
	pos, err := strconv.ParseUint(row["Position"], 10, 64)
	return Position{File: row["File"], Pos: uint32(pos)}, cmp.Or(c.takeError(), err) // events have the low 32 bits too
}

// CaseSensitive implements SourceCatalog.
func (c *sourceCatalog) CaseSensitive() bool { return c.caseSensitive }
