package tabular

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The text formats of PostgreSQL's COPY and MySQL's INTO OUTFILE have \N and escapes, and no quotes.
func TestDumpFormats(t *testing.T) {
	const heroes = "1\t\\N\t\"Heroes\"\n"
	detected, copied, outfile := with(t, "header", "no"), with(t, "header", "no", "dialect", "copy"),
		with(t, "header", "no", "dialect", "outfile")
	checkCases(t, map[string]lossCase{
		"literal quotes": {
			heroes + "2\tx\tsay \"hi\"\n", detected, `c1|c2|c3: 1|NULL|"Heroes";2|x|say "hi"`, "--dialect escaped reads them",
		},
		"doubtful quotes":  {heroes, detected, "c1|c2|c3: 1|NULL|Heroes", "--dialect outfile keeps the quotes"},
		"quoted first row": {"1\t\"Heroes\"\n", detected, "c1|c2: 1|Heroes", "--dialect tsv keeps the quotes"},
		"quotes by option": {heroes, outfile, `c1|c2|c3: 1|NULL|"Heroes"`, ""},
		"form feed":        {"\\N\ta\\nb\\\\c\nx\td\\fe\\vf\n", detected, "c1|c2: NULL|a\\nb\\c;x|d\fe\vf", "read as escapes"},
		"no escape":        {"\\N\tx\\dir\n", detected, `c1|c2: NULL|x\dir`, `are kept, such as \d in line 1`},
		"octal or zero":    {"\\N\tx\\012\n", detected, `c1|c2: NULL|x\012`, "--dialect copy reads it as an octal"},
		"carriage return":  {"\\N\tx\ny\tz\r\n", detected, `c1|c2: NULL|x;y|z\r`, "read as escapes"},
		"copy":             {`\b\f\n\r\t\v\\.\1011\x41\x4g\7` + "\n", copied, "c1: \b\f\\n\\r\\t\v\\.A1A\x04g\a", ""},
		"outfile":          {"a\\0\\Z\\\t\\\nb\n", outfile, "c1: a\\0\x1a\\t\\nb", ""},
		"unknown escape":   {"a\\vb\n", with(t, "header", "no", "dialect", "escaped"), "c1: avb", `line 1: \v`},
	})
	_, err := Survey(t.Context(), []File{inMemory("a\n\\.\n")}, copied)
	require.ErrorContains(t, err, "line 2 is the end marker")
}
