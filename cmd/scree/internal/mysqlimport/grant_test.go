package mysqlimport

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseGrant(t *testing.T) {
	u := account{"u", "%"}
	for text, want := range map[string]grant{
		"GRANT USAGE ON *.* TO `u`@`%` IDENTIFIED BY PASSWORD '*81F5' REQUIRE SSL WITH GRANT OPTION MAX_USER_CONNECTIONS 3": {
			privileges: []string{"USAGE"}, on: "*.*", to: u, option: true,
		},
		"GRANT SELECT (`on`, `b`), SHOW VIEW ON `a TO b`.`t` TO 'u'@'%'": {
			privileges: []string{"SELECT (`on`, `b`)", "SHOW VIEW"}, on: "`a TO b`.`t`", db: "a TO b", inside: true, to: u,
		},
		"GRANT EXECUTE ON PROCEDURE `d`.`p` TO `u`": {
			privileges: []string{"EXECUTE"}, on: "PROCEDURE `d`.`p`", db: "d", inside: true, to: u,
		},
		"GRANT `r`@`h`,`s` TO `u`@`%` WITH ADMIN OPTION": {roles: []account{{"r", "h"}, {"s", "%"}}, to: u, option: true},
		"REVOKE SELECT ON `d`.* FROM `u`@`%`":            {revoke: true, privileges: []string{"SELECT"}, on: "`d`.*", db: "d", to: u},
	} {
		got, ok := parseGrant(text)
		require.True(t, ok, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"", "SET DEFAULT ROLE `r` FOR `u`@`%`", "GRANT SELECT ON TO u", "GRANT a TO"} {
		_, ok := parseGrant(text)
		require.False(t, ok, text)
	}
}

func TestGrantsAllow(t *testing.T) {
	for _, c := range []struct {
		lines []string
		want  bool
	}{
		{[]string{"GRANT ALL PRIVILEGES ON *.* TO u"}, true},
		{[]string{"GRANT TRIGGER ON *.* TO u", "REVOKE TRIGGER ON `my_db` .* FROM u"}, false},
		{[]string{"GRANT TRIGGER ON `my_db`.`t` TO u"}, false},
		{[]string{"GRANT TRIGGER ON `my\\_db`.* TO u"}, true},
		{[]string{"GRANT TRIGGER ON `m%`.* TO u"}, true},
		{[]string{"GRANT TRIGGER ON `m%x`.* TO u"}, false},
		{[]string{"GRANT TRIGGER ON `m%`.* TO u", "GRANT SELECT ON `my_db`.* TO u"}, false},
		{[]string{"GRANT TRIGGER ON `m%`.* TO role", "GRANT SELECT ON `my_db`.* TO u"}, true},
	} {
		var list grants
		for _, line := range c.lines {
			g, ok := parseGrant(line)
			require.True(t, ok, line)
			list = append(list, g)
		}
		require.Equal(t, c.want, list.allow("my_db", "TRIGGER"), c.lines)
	}
}

func TestSplitCreateUser(t *testing.T) {
	text, roles := splitCreateUser("CREATE USER `default role`@`%` IDENTIFIED WITH 'caching_sha2_password' AS 0x2441 " +
		"DEFAULT ROLE `a`@`%`,`b`@`h` REQUIRE NONE ACCOUNT UNLOCK PASSWORD REQUIRE CURRENT DEFAULT FAILED_LOGIN_ATTEMPTS 3")
	require.Equal(t, "CREATE USER `default role`@`%` IDENTIFIED WITH 'caching_sha2_password' AS 0x2441 "+
		"REQUIRE NONE ACCOUNT UNLOCK FAILED_LOGIN_ATTEMPTS 3", text)
	require.Equal(t, []account{{"a", "%"}, {"b", "h"}}, roles)
}
