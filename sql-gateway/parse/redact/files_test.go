package redact

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

func TestFileCredentials(t *testing.T) {
	for _, c := range [][2]string{
		{"SELECT 'a' FROM Read_CSV('s3://b/*?region=r&secret-access-key=K')",
			"SELECT 'a' FROM Read_CSV('s3://b/*?region=r&secret-access-key=<secret>')"},
		{"DO (SELECT 1 FROM parquet_scan(['s3://b/a?secret%2Daccess-key=K']))",
			"DO (SELECT 1 FROM parquet_scan(['s3://b/a?<secret>']))"},
		{"SELECT 1 FROM read_json('s3://id:K@b/a')",
			"SELECT 1 FROM read_json('s3://<secret>@b/a')"},
		{"SELECT 1 FROM read_csv(CONCAT(@u, '&session-token=', 'K'))",
			"SELECT 1 FROM read_csv(CONCAT(@u, '<secret>', '<secret>'))"},
		{"SELECT 1 FROM read_csv('a') /* s3://b?access-key=K */",
			"SELECT 1 FROM read_csv('a')  "},
		{`CREATE PROCEDURE p() SET @q = "TABLE read_csv('s3://b?access-key=K')"`,
			"CREATE PROCEDURE p() SET @q = '<secret>'"},
		{"CALL p('s3://b?access-key=K')", "CALL p('s3://b?access-key=<secret>')"},
		// These have no credentials, or read no files.
		{"SELECT 1 FROM read_csv('s3://b/?/year=202?/a?.csv?region=r') WHERE u = 'https://a/?b=c'"},
		{"CREATE TABLE t (a INT COMMENT 'read_csv(s3://b?access-key=K)')"},
	} {
		text := c[0]
		node, err := new(dialect.Parser).Parse(text)
		require.NoError(t, err, text)
		assert.Equal(t, cmp.Or(c[1], text), Statement(node, text, 0))
	}
}
