package shell

import (
	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// allowLocalFiles lets the driver send the files that a LOAD DATA LOCAL names, until revoke is called. In MySQL's protocol the
// server says which file it wants, and it can do so in answer to any statement.
func allowLocalFiles(st statement, mode sqlMode) (revoke func()) {
	var paths []string
	if st.first == "LOAD" {
		for c := syntax.NewCursor(st.text, mode); !c.AtEnd(); c.Next() {
			if c.Accept("local", "infile") {
				paths = append(paths, c.StringValue())
			}
		}
	}
	for _, path := range paths {
		mysql.RegisterLocalFile(path)
	}
	return func() {
		for _, path := range paths {
			mysql.DeregisterLocalFile(path)
		}
	}
}
