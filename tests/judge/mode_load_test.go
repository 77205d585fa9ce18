package judge

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
)

// testAtomicLoads shows that a file of several batches is loaded as a whole or not at all: as a bulk write, with foreign keys, and
// through a stage. Its last line repeats the first key.
func testAtomicLoads(t *testing.T, s *site) {
	const rows, columns = 2100, "(id INT PRIMARY KEY, parent INT, pad TEXT"
	var file strings.Builder
	for i := range rows + 1 {
		fmt.Fprintf(&file, "%d\t1\n", 1+i%rows)
	}
	mysql.RegisterReaderHandler("batches", func() io.Reader { return strings.NewReader(file.String()) })
	load := func(table string, width int, parent string) string {
		return s.admin.try(fmt.Sprintf(`LOAD DATA LOCAL INFILE 'Reader::batches' INTO TABLE %s (id, @p)
			SET pad = REPEAT('x', %d), parent = %s`, table, width, parent))
	}
	s.admin.must("CREATE TABLE parent (id INT PRIMARY KEY)", "INSERT INTO parent VALUES (1)",
		"CREATE TABLE filled "+columns+")", "INSERT INTO filled VALUES (0, 1, '')", "CREATE TABLE staged "+columns+")",
		"CREATE TABLE child "+columns+", FOREIGN KEY (parent) REFERENCES parent (id))")
	for table, c := range map[string]struct{ had, width int }{"filled": {1, 20_000}, "staged": {0, 4000}, "child": {0, 4000}} {
		count := "SELECT COUNT(*) FROM " + table
		require.Equal(t, "error 1690", load(table, c.width, fmt.Sprintf("9223372036854775807 * (id DIV %d) + @p DIV 1", rows)), table)
		require.Equal(t, fmt.Sprintf("[%d]", c.had), s.admin.try(count), table)
		require.Equal(t, "ok", load(table, c.width, "@p"), table)
		require.Equal(t, fmt.Sprintf("[%d]", c.had+rows), s.admin.try(count), table)
	}
}
