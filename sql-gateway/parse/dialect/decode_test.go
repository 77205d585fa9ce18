package dialect

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/charset"
)

func TestDecode(t *testing.T) {
	for _, c := range []struct{ set, text, want string }{
		{"latin1", "select 'caf\xe9'", "select 'café'"},
		{"latin1", "select `\xe9`, _binary'\xe9\\'', _binary '\xe9', '\xe9'", "select `é`, _binary'\xe9\\'', _binary '\xe9', 'é'"},
		{"latin1", "select 1 -- it's \xe9\n, _latin1\"\xe9\"\"\xe9\"", "select 1 -- it's é\n, _latin1\"\xe9\"\"\xe9\""},
		{"latin1", "select \xe9_binary, '\xe9'", "select é_binary, 'é'"},
		{"gbk", "select '\xbf\\', '\xd6\xd0'", "select '縗', '中'"},
		{"gbk", "select _binary'\xbf\\', '\xbf\\'", "select _binary'\xbf\\\\', '縗'"},
		{"gbk", "select '\xd6\xff'", "select _binary'\xd6\xff'"},
		{"sjis", "select '\x83\\' from t", "select 'ソ' from t"},
		{"utf8mb4", "select 'é'", "select 'é'"},
	} {
		require.Equal(t, c.want, Decode(c.text, charset.Find(c.set), 0), c.text)
	}
	require.Equal(t, `select '中\', _binary'`+"\xbf"+`\'`,
		Decode("select '\xd6\xd0\\', _binary'\xbf\\'", charset.Find("gbk"), mysql.ModeNoBackslashEscapes))
}

func FuzzDecode(f *testing.F) {
	f.Add("select _binary'\x83\\', '\xe9'", true)
	sets := []string{"latin1", "gbk", "sjis", "ujis", "gb18030"}
	f.Fuzz(func(_ *testing.T, text string, noEscapes bool) {
		for _, set := range sets {
			Decode(text, charset.Find(set), escapeMode(noEscapes))
		}
	})
}
