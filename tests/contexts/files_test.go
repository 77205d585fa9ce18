package contexts

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
	"github.com/scree-db/scree/tests/lib/sqlgen"
)

var files = map[string]string{
	"year=2025/a.csv": "id,city,amount,day\n1,Oslo,10.50,2025-01-31\n2,Lima,,2025-02-01\n",
	"year=2026/b.csv": "id,city,amount,day\n3,oslo,7.25,\n",
	"tags.json":       `{"id": 1, "tag": "é"}` + "\n" + `{"id": 4, "tag": null}` + "\n",
}

var fileQueries = []string{
	"SELECT * FROM read_csv('year=*/*.csv', header = true) f WHERE id > 1",
	"SELECT land, COUNT(*), SUM(amount) FROM lands JOIN read_csv(['year=*/*.csv']) f ON f.city = lands.city GROUP BY land",
	"SELECT id, tag, year FROM read_csv('year=*/*', types = {'id': 'INT'}) f LEFT JOIN read_json('tags.json') USING (id) ORDER BY id",
	"SELECT city FROM lands WHERE EXISTS (SELECT 1 FROM read_csv('year=*/*') f WHERE f.city = lands.city AND amount IS NULL)",
}

// runFiles compares queries of the table functions that read files with themselves in contexts. Materialized views refuse all of
// them, so they do not count for the shares of trials that must run.
func (c *comparison) runFiles(t *testing.T, cluster *deployment.Cluster, seed uint64) {
	for name, text := range files {
		path := filepath.Join(cluster.Files, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	s, r := connect(t, cluster, seed), rand.New(rand.NewPCG(seed, 0))
	defer saveHistory(t, s)
	s.mustExec("DROP DATABASE IF EXISTS script", "CREATE DATABASE script COLLATE "+cluster.Collation())
	s.mustSet("USE script", "SET NAMES utf8mb4 COLLATE "+cluster.Collation())
	s.mustExec("CREATE TABLE lands (city VARCHAR(20) PRIMARY KEY, land VARCHAR(20))",
		"INSERT INTO lands VALUES ('Oslo', 'Norway'), ('Lima', 'Peru')")
	for _, text := range fileQueries {
		of := &subject{Statement: sqlgen.Statement{Shape: "script", Query: text}, want: s.query(text),
			perturb: func(*rand.Rand) perturbation { return s.perturbTables(text) }}
		require.NoError(t, of.want.err, text)
		c.compareContexts(s, of, r)
	}
}
