package differential

import (
	"encoding/base64"
	"flag"
	"testing"

	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/executor/wasm/wasmtest"
	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
)

var withPlugins = flag.Bool("plugins", false, "also call WebAssembly functions, whose module takes some seconds to compile")

// pluginTemplates call the functions of createPlugins.
var pluginTemplates = []corner.Template{
	{Text: "echo_int({i})"}, {Text: "echo_uint({u})"}, {Text: "echo_float({r})"}, {Text: "echo_decimal({n} / 4)"},
	{Text: "echo_time({t})"}, {Text: "echo_text({s})"}, {Text: "echo_text({j})"}, {Text: "echo_bytes({x})"},
	{Text: "IF({n} > 2, echo_text({s}), echo_int(3))"}, {Text: "probe(IF({n} > 2, 'year', NULL))"},
	{Text: "(SELECT total_length({x}) FROM t1 other WHERE other.id % 5 = t1.id % 5)"},
	{Text: "(SELECT MAX(n) FROM (SELECT total_length({x}) AS n FROM t1 GROUP BY {n}) groups_of_rows)"},
}

// createPlugins creates functions that return their arguments, and an aggregate that adds up lengths.
func (f *fixture) createPlugins(t *testing.T) {
	module := wasmtest.Build(t, "github.com/scree-db/scree/executor/wasm/testdata/probe")
	f.local.mustExec(t, "CREATE AGGREGATE FUNCTION total_length(x BLOB) RETURNS BIGINT LANGUAGE WASM AS '"+
		base64.StdEncoding.EncodeToString(module)+"'")
	for name, sqlType := range map[string]string{
		"echo_int": "BIGINT", "echo_uint": "BIGINT UNSIGNED", "echo_float": "DOUBLE", "echo_decimal": "DECIMAL(12,2)",
		"echo_time": "DATETIME(6)", "echo_text": "TEXT", "echo_bytes": "BLOB", "probe": "TEXT",
	} {
		f.local.mustExec(t, "CREATE FUNCTION "+name+"(x "+sqlType+") RETURNS "+sqlType+" DETERMINISTIC LANGUAGE WASM AS 'sha256:"+
			wasm.Digest(module)+"'")
	}
}
