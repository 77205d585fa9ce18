package judge

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/value"
)

// TestCollators compares the sort order of random words with the oracle's, in every collation that both support. With MySQL as the
// oracle this includes the UCA 9.0.0 collations.
func TestCollators(t *testing.T) {
	if *judgeDSN == "" {
		t.Skip("needs -judge")
	}
	ctx := context.Background()
	judge := open(t, "judge", *judgeDSN)
	require.NoError(t, judge.exec(ctx, "SET NAMES utf8mb4", "CREATE DATABASE IF NOT EXISTS judge", "USE judge",
		"CREATE TEMPORARY TABLE words(id INT PRIMARY KEY, s VARCHAR(9) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin)"))
	known := oracleCollations(ctx, t, judge)
	compared := 0
	for i, co := range value.Collations() {
		name, ok := known[co.ID]
		if !ok || !strings.Contains(co.Name, *only) || slices.Contains(uncompared, co.Name) {
			continue
		}
		t.Run(co.Name, func(t *testing.T) {
			words := collatorWords(rand.New(rand.NewPCG(*seed, uint64(i))), co.Charset)
			require.NoError(t, judge.exec(ctx, "DELETE FROM words", "INSERT INTO words VALUES "+rowsOf(words)))
			order, ranks := oracleOrder(ctx, t, judge, co.Charset, name)
			collator, err := value.CollatorByID(co.FieldTypeID())
			require.NoError(t, err)
			wrong := 0
			for k := 1; k < len(order); k++ {
				a, b := words[order[k-1]], words[order[k]]
				if want := -min(ranks[k]-ranks[k-1], 1); collator.Compare([]byte(a), []byte(b)) != want {
					if wrong++; wrong <= 5 {
						t.Errorf("%q %q: want %d", a, b, want)
					}
				}
			}
			if wrong > 5 {
				t.Errorf("%d of %d", wrong, len(order))
			}
			compared += len(order)
		})
	}
	t.Logf("%d words compared", compared)
}

// uncompared are the excluded collations: binary, one that Scree orders by code point, and two in which MySQL's sort order
// disagrees with its comparisons.
var uncompared = []string{"binary", "latin1_bin", "big5_chinese_ci", "gb18030_chinese_ci"}

// oracleCollations returns the names of the oracle's collations by ID.
func oracleCollations(ctx context.Context, t *testing.T, judge *server) map[int32]string {
	out := make(map[int32]string)
	list := func(query string) error {
		rows, err := judge.conn.QueryContext(ctx, query)
		if err != nil {
			return err
		}
		for rows.Next() {
			var id sql.NullInt32
			var name string
			require.NoError(t, rows.Scan(&id, &name))
			out[id.Int32] = name
		}
		return rows.Err()
	}
	require.NoError(t, list("SELECT ID, COLLATION_NAME FROM information_schema.COLLATIONS"))
	return out
}

func oracleOrder(ctx context.Context, t *testing.T, judge *server, set, collation string) (order, ranks []int) {
	if set == "utf8" {
		set = "utf8mb3"
	}
	rows, err := judge.conn.QueryContext(ctx, fmt.Sprintf("SELECT id, DENSE_RANK() OVER (ORDER BY CONVERT(s USING %s) COLLATE "+
		"%s) r FROM words ORDER BY r, id", set, collation))
	require.NoError(t, err)
	for rows.Next() {
		var id, rank int
		require.NoError(t, rows.Scan(&id, &rank))
		order, ranks = append(order, id), append(ranks, rank)
	}
	require.NoError(t, rows.Err())
	return order, ranks
}

func rowsOf(words []string) string {
	rows := make([]string, len(words))
	for i, w := range words {
		rows[i] = fmt.Sprintf("(%d,x'%x')", i, w)
	}
	return strings.Join(rows, ",")
}

// collatorWords returns random words. They mix letters that many collations treat specially with arbitrary characters of the
// character set.
func collatorWords(rnd *rand.Rand, name string) []string {
	set := charset.Find(name)
	var letters, all []rune
	for r := rune(' '); r < 0x1f700; r++ {
		if r >= 0x7f && r < 0xa0 || r >= 0xd800 && r < 0xf900 || r > 0xfff0 && r < 0x10000 || !set.Has([]byte(string(r))) ||
			set.MaxLen == 3 && r > 0xffff {
			continue
		}
		all = append(all, r)
		if r > ' ' && r < 0x17f || strings.ContainsRune("ー々ゝヽカガがか゛ｶﾞȘșǅ\u0300\u0301\u0306\u0307\u0308\u030c", r) {
			letters = append(letters, r)
		}
	}
	words := make([]string, 3000)
	for i := range words {
		var w []rune
		for range 1 + rnd.IntN(4) {
			switch rnd.IntN(6) {
			case 0:
				w = append(w, all[rnd.IntN(len(all))])
			case 1, 2:
				w = append(w, letters[rnd.IntN(len(letters))])
			default:
				w = append(w, []rune("aAcCsSzZhHlLnNdDjJgyßäÄöüéÉ")[rnd.IntN(20)])
			}
		}
		// End with a plain letter: trailing characters that sort at or below a space are subject to padding rules.
		words[i] = string(append(w, rune("abzs"[rnd.IntN(4)])))
	}
	return slices.Clip(words)
}
