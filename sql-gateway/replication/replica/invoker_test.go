package replica

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// A statement names the user who has run it at the source, or is refused.
func TestStatementsNameTheirInvoker(t *testing.T) {
	v := readVariables([]byte("\x0b\x03app\x01h"), Version{})
	invoker := accountName(v.User, v.Host)
	for text, want := range map[string]string{
		"alter event e comment 'x'":                                   "alter DEFINER=`app`@`h` event e comment 'x'",
		"ALTER DEFINER=CURRENT_USER() EVENT e DO SELECT current_user": "ALTER DEFINER=`app`@`h` EVENT e DO SELECT current_user",
		"ALTER ALGORITHM = MERGE VIEW v AS SELECT 1":                  "",
		"GRANT SELECT ON d.* TO CURRENT_USER, b":                      "GRANT SELECT ON d.* TO `app`@`h`, b",
		"ALTER USER USER() ACCOUNT LOCK":                              "ALTER USER `app`@`h` ACCOUNT LOCK",
		"ALTER DEFINER = a@b EVENT e ENABLE":                          "",
		"ALTER PROCEDURE p COMMENT 'x'":                               "",
		"CREATE TABLE event (a TEXT DEFAULT (CURRENT_USER))":          "",
	} {
		_, ok := withInvoker(text, 0, "")
		assert.Equal(t, want == "", ok, text)
		if want == "" {
			want = text
		}
		got, ok := withInvoker(text, 0, invoker)
		assert.True(t, ok)
		assert.Equal(t, want, got)
	}
}
