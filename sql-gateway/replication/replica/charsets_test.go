package replica

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// Types that imply a character set get it spelled out. Columns with the same names stay as they are.
func TestImpliedCharsets(t *testing.T) {
	for text, want := range map[string]string{
		"create table t (a char(3) byte)":                  "create table t (a char(3)  CHARACTER SET binary)",
		"create table t (b nchar)":                         "create table t (b nchar CHARACTER SET utf8mb3 )",
		"alter table t add a national char varying(3)":     "alter table t add a national char varying(3) CHARACTER SET utf8mb3 ",
		"alter table t change a b nvarchar(3)":             "alter table t change a b nvarchar(3) CHARACTER SET utf8mb3 ",
		"create table t (national char(3), key(nchar(2)))": "",
		"alter table t change a national char(3)":          "",
	} {
		if want == "" {
			want = text
		}
		assert.Equal(t, want, withImpliedCharsets(text, 0))
	}
}
