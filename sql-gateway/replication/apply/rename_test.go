package apply

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	_ "github.com/pingcap/tidb/pkg/parser/test_driver" // literals of the parser
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// Database names in a statement's text are rewritten. Other identifiers, strings and comments with the same spelling are not.
func TestRewriteChangesOnlyDatabaseNames(t *testing.T) {
	f := &replica.Filter{RewriteDB: [][2]string{{"shop", "my shop"}}}
	for text, want := range map[string]string{
		"CREATE DATABASE IF NOT EXISTS shop /* shop */ CHARACTER SET utf8mb4": "CREATE DATABASE IF NOT EXISTS `my shop` " +
			"/* shop */ CHARACTER SET utf8mb4",
		"drop schema `shop`": "drop schema `my shop`",
		"CREATE TABLE shop.shop (shop INT COMMENT 'shop.shop')": "CREATE TABLE `my shop`.shop (shop INT COMMENT 'shop.shop')",
		"ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES Shop . `p` (a)": "ALTER TABLE t ADD FOREIGN KEY (a) " +
			"REFERENCES `my shop` . `p` (a)",
		"CREATE VIEW v AS SELECT shop.a FROM shop.b AS shop": "CREATE VIEW v AS SELECT shop.a FROM `my shop`.b AS shop",
		"CREATE TRIGGER shop.g BEFORE INSERT ON shop.t FOR EACH ROW SET NEW.a = 'shop'": "CREATE TRIGGER `my shop`.g " +
			"BEFORE INSERT ON `my shop`.t FOR EACH ROW SET NEW.a = 'shop'",
		"RENAME TABLE shop.a TO other.a": "RENAME TABLE `my shop`.a TO other.a",
		"DROP TABLE a":                   "DROP TABLE a",
	} {
		names := &databaseNames{filter: f}
		require.True(t, isReplicated(parse(t, text), "shop", names), text)
		require.Equal(t, want, names.rewriteText(text, 0))
	}
}

func parse(t *testing.T, text string) ast.StmtNode {
	if program.KindOf(text, 0) != "" {
		stmt, _, err := program.Read(text, program.Options{})
		require.NoError(t, err, text)
		return stmt
	}
	stmt, err := parser.New().ParseOneStmt(text, "", "")
	require.NoError(t, err, text)
	return stmt
}
