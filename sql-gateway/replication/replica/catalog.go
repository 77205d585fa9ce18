package replica

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/go-mysql-org/go-mysql/client"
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
	conn          *client.Conn
	caseSensitive bool
}

// Catalog implements Stream.
func (s *logStream) Catalog(ctx context.Context) (SourceCatalog, error) {
	c, err := openCatalog(ctx, s.ch)
	if err != nil {
		return nil, err
	}
	c.caseSensitive = s.server.caseSensitive
	return c, nil
}

// catalogSettings keep lock waits short, because the source's clients may queue behind them.
const catalogSettings = "SET time_zone = '+00:00', lock_wait_timeout = 1"

func openCatalog(ctx context.Context, ch *Channel) (*sourceCatalog, error) {
	conn, err := connect(ctx, ch)
	if err != nil {
		return nil, err
	}
	if _, err := conn.Execute(catalogSettings); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return &sourceCatalog{conn: conn}, nil
}

// query returns the rows of a result by column name.
func (c *sourceCatalog) query(text string) (rows []map[string]string, err error) {
	res, err := c.conn.Execute(text)
	if err != nil {
		return nil, err
	}
	defer res.Close()
	if res.Resultset == nil {
		return nil, fmt.Errorf("the source has no result for %s", text)
	}
	for i := range res.Values {
		row := make(map[string]string)
		for j, field := range res.Fields {
			val, err := res.GetString(i, j)
			if err != nil {
				return nil, err
			}
			row[string(field.Name)] = strings.Clone(val) // Close releases its memory
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// sourceCode returns the code of an error that the source has sent, or 0.
func sourceCode(err error) uint16 {
	if answer, ok := errors.AsType[*binlog.MyError](err); ok {
		return answer.Code
	}
	return 0
}

// Table implements SourceCatalog.
func (c *sourceCatalog) Table(db, name string) (*tablediff.Table, error) {
	quoted := sqlquote.Identifier(db) + "." + sqlquote.Identifier(name)
	created, err := c.query("SHOW CREATE TABLE " + quoted)
	var columns []map[string]string
	if err == nil {
		columns, err = c.query("SHOW FULL COLUMNS FROM " + quoted)
	}
	switch code := sourceCode(err); {
	case code == binlog.ER_NO_SUCH_TABLE, code == binlog.ER_BAD_DB_ERROR, err == nil && len(created) == 1 && created[0]["View"] != "":
		return nil, nil
	case err != nil:
		return nil, err
	case len(created) != 1 || created[0]["Create Table"] == "":
		return nil, errors.New("the source has sent no definition")
	}
	t := &tablediff.Table{DB: db, Name: name, Definition: created[0]["Create Table"]}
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
func (c *sourceCatalog) End() (at Position, err error) {
	rows, err := c.query("SHOW BINARY LOG STATUS")
	if sourceCode(err) == binlog.ER_PARSE_ERROR {
		rows, err = c.query("SHOW MASTER STATUS")
	}
	if err != nil {
		return at, err
	}
	if len(rows) != 1 {
		return at, errors.New("the source has sent no log position")
	}
	var pos uint64
	_, err = fmt.Sscan(rows[0]["Position"], &pos)
	return Position{File: rows[0]["File"], Pos: uint32(pos)}, err // events have the low 32 bits too
}

// CaseSensitive implements SourceCatalog.
func (c *sourceCatalog) CaseSensitive() bool { return c.caseSensitive }

// Close implements SourceCatalog.
func (c *sourceCatalog) Close() error { return c.conn.Quit() }
