package session

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// A statement names databases in its text as the filter does, and nothing else is touched that is called the same.
func TestDatabaseNames(t *testing.T) {
	ses := testServer.newReplicaSession().(*replicaSession).ses
	defer ses.Close()
	f := &replica.Filter{RewriteDB: [][2]string{{"shop", "my shop"}}}
	for text, want := range map[string]string{
		"CREATE DATABASE IF NOT EXISTS shop /* shop */ CHARACTER SET utf8mb4": "CREATE DATABASE IF NOT EXISTS `my shop` /* shop */ CHARACTER SET utf8mb4",
		"drop schema `shop`": "drop schema `my shop`",
		"CREATE TABLE shop.shop (shop INT COMMENT 'shop.shop')":                         "CREATE TABLE `my shop`.shop (shop INT COMMENT 'shop.shop')",
		"ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES Shop . `p` (a)":                   "ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES `my shop` . `p` (a)",
		"CREATE VIEW v AS SELECT shop.a FROM shop.b AS shop":                            "CREATE VIEW v AS SELECT shop.a FROM `my shop`.b AS shop",
		"CREATE TRIGGER shop.g BEFORE INSERT ON shop.t FOR EACH ROW SET NEW.a = 'shop'": "CREATE TRIGGER `my shop`.g BEFORE INSERT ON `my shop`.t FOR EACH ROW SET NEW.a = 'shop'",
		"RENAME TABLE shop.a TO other.a":                                                "RENAME TABLE `my shop`.a TO other.a",
		"DROP TABLE a":                                                                  "DROP TABLE a",
	} {
		nodes, err := ses.syntax(text)
		require.NoError(t, err, text)
		names := &databaseNames{filter: f}
		require.True(t, isReplicated(nodes[0], "shop", names), text)
		require.Equal(t, want, names.in(text, ses.parser.mode))
	}
}
