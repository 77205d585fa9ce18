package tabular

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A second row of names is joined with the first, and a row that only resembles one stays a row.
func TestTwoRowsOfNames(t *testing.T) {
	const joined = "second row of names"
	checkCases(t, map[string]lossCase{
		"survey": {
			text:  "id,Liked?,Seen,\n,Answer,Pond,Maze\n1,Yes,Pond,\n2,No,,Maze\n",
			cells: "id|Liked? Answer|Seen Pond|Seen Maze: 1|Yes|Pond|NULL;2|No|NULL|Maze", warning: joined,
		},
		"upper row like a title": {
			text:  "id,Seen,,,\n,a,b,c,d\n1,a,,c,d\n2,a,b,,d\n3,,b,c,\n",
			cells: "id|Seen a|Seen b|Seen c|Seen d: 1|a|NULL|c|d;2|a|b|NULL|d;3|NULL|b|c|NULL", warning: joined,
		},
		"below a title": {
			text:  "Report\n\nshop;Sales;;Costs;\n;Q1;Q2;Q1;Q2\nN;1;2;3;4\nS;5;6;7;8\n",
			cells: "shop|Sales Q1|Sales Q2|Costs Q1|Costs Q2: N|1|2|3|4;S|5|6|7|8", warning: joined,
		},
		"years above": {
			text:  ",2025,,2026,\nshop,n,sum,n,sum\nN,1,2,3,4\nS,5,6,7,8\n",
			cells: "shop|2025 n|2025 sum|2026 n|2026 sum: N|1|2|3|4;S|5|6|7|8", warning: joined,
		},
		"years below": {
			text:  "shop,Sales,,Costs,\n,2025,2026,2025,2026\nN,1,2,3,4\nS,5,6,7,8\n",
			cells: "shop|Sales 2025|Sales 2026|Costs 2025|Costs 2026: N|1|2|3|4;S|5|6|7|8", warning: joined,
		},
		"data frame": {
			text:  ",a,a,b,b\n,min,max,min,max\nshop,,,,\nN,1,2,3,4\nS,5,6,7,8\n",
			cells: "shop|a min|a max|b min|b max: N|1|2|3|4;S|5|6|7|8", warning: joined,
		},
		"word among numbers": {
			text: "name,n,\nAnn,absent,ill\nBob,5,late\nEve,6,\n", cells: "name|n|c3: Ann|absent|ill;Bob|5|late;Eve|6|NULL",
			warning: "is text",
		},
		"missing key": {text: "id,name,\n,Ann,x\n2,Bob,y\n3,Eve,z\n", cells: "id|name|c3: NULL|Ann|x;2|Bob|y;3|Eve|z"},
	})
}

// Spaces within the quotes of amounts align them. Those of other digits may be part of a code.
func TestQuotedAmountsWithSpaces(t *testing.T) {
	for cells, want := range map[string]string{
		`"$1,250.50 "|"$75.25 "`: "DECIMAL(18,2)", `" 12.50 €"|" 3.00 €"`: "DECIMAL(18,2)", `"75.25 "|"(3.50)"`: "DECIMAL(18,2)",
		"\"$5\u00a0\"|\"$7\u00a0\"": "INT", `"12 "|"7"`: "VARCHAR(255)",
	} {
		columns, _, _ := read(t, "a,b\nx,"+strings.ReplaceAll(cells, "|", "\ny,")+"\n", Options{})
		require.Equal(t, "b "+want, columns[1], cells)
	}
}
