package estimates

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestSkewedJoins checks the estimates of joins whose foreign keys are skewed, and whose predicates are correlated across tables. A
// few movies have most of the roles, and these movies are of one genre and one studio.
func TestSkewedJoins(t *testing.T) {
	t.Parallel()
	db := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64}).DB
	run(t, db,
		`CREATE TABLE genre (id INT PRIMARY KEY, name VARCHAR(20))`,
		`CREATE TABLE studio (id INT PRIMARY KEY, name VARCHAR(20))`,
		`CREATE TABLE movie (id INT PRIMARY KEY, genre INT, studio INT, title VARCHAR(20))`,
		`CREATE TABLE part (id INT PRIMARY KEY, movie INT, language INT)`)
	const names, movies, blockbusters, parts = 100, 5000, 20, 20_000
	random := rand.New(rand.NewPCG(1, 1))
	var name, movie, part []string
	for i := range names {
		name = append(name, fmt.Sprintf("(%d,'name %d')", i, i))
	}
	for i := range movies {
		genre, studio := 1+random.IntN(names-1), 1+random.IntN(names-1)
		if i < blockbusters {
			genre, studio = 0, 0
		}
		movie = append(movie, fmt.Sprintf("(%d,%d,%d,'title %d')", i, genre, studio, i))
	}
	for i := range parts {
		of := random.IntN([]int{blockbusters, movies}[i%2])
		part = append(part, fmt.Sprintf("(%d,%d,%d)", i, of, of*names/movies))
	}
	fill(t, db, map[string][]string{"genre": name, "studio": name, "movie": movie, "part": part})
	const joined = "part p JOIN movie m ON m.id = p.movie"
	for _, from := range []string{
		joined + " WHERE m.title = 'title 7'",
		joined + " JOIN genre g ON g.id = m.genre WHERE g.name = 'name 0'",
		joined + " JOIN genre g ON g.id = m.genre JOIN studio s ON s.id = m.studio WHERE g.name = 'name 0' AND s.name = 'name 0'",
		joined + " JOIN studio s ON s.id = p.language WHERE s.name = 'name 0' AND m.genre = 0",
	} {
		lastJoin := func(hint string) node {
			plan := explain(t, db, "SELECT "+hint+" p.id FROM "+from)
			return plan[slices.IndexFunc(plan, func(n node) bool { return strings.Contains(n.id, "Join") })]
		}
		require.LessOrEqual(t, lastJoin("").qError(), 3.0, from)
		require.Greater(t, lastJoin("/*+ SET_VAR(scree_disabled_optimizations = 'join_sampling') */").qError(), 30.0, from)

		// A binding pins the plan that sampling has chosen.
		operators := func() (ids []string) {
			for _, n := range explain(t, db, "SELECT p.id FROM "+from) {
				ids = append(ids, n.id)
			}
			return ids
		}
		sampled := operators()
		run(t, db, "CREATE GLOBAL BINDING USING SELECT p.id FROM "+from)
		require.Equal(t, sampled, operators(), from)
		run(t, db, "DROP GLOBAL BINDING FOR SELECT p.id FROM "+from)
	}

	// Sampling for a locking read does not fix the transaction's snapshot.
	tx, err := db.BeginTx(t.Context(), nil)
	require.NoError(t, err)
	run(t, tx, "SELECT p.id FROM "+joined+" WHERE m.title = 'title 7' FOR UPDATE")
	run(t, db, "UPDATE genre SET name = 'changed' WHERE id = 1")
	seen := sqltest.Value[string](t, tx, "SELECT name FROM genre WHERE id = 1")
	require.NoError(t, tx.Rollback())
	require.Equal(t, "changed", seen)
}

// TestCyclicJoinOfSkewedData checks the estimate of a join with a second equality, which holds for nearly all rows: a book cites
// books of its own publisher.
func TestCyclicJoinOfSkewedData(t *testing.T) {
	t.Parallel()
	db := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64}).DB
	const books, classics, publishers, citations = 4000, 10, 2000, 20_000
	rows := map[string][]string{}
	for i := range books {
		rows["book"] = append(rows["book"], fmt.Sprintf("(%d,%d,%d)", i, i%publishers, i%2))
	}
	for i := range citations {
		cited := i / 2 % []int{classics, books}[i%2]
		rows["citation"] = append(rows["citation"], fmt.Sprintf("(%d,%d,%d)", i, (cited+publishers)%books, cited))
	}
	rows["shelf"] = []string{"(1)"}
	run(t, db, "CREATE TABLE shelf (id INT PRIMARY KEY)")
	run(t, db, "CREATE TABLE book (id INT PRIMARY KEY, publisher INT, language INT)")
	run(t, db, "CREATE TABLE citation (id INT PRIMARY KEY, book INT, cited INT)")
	fill(t, db, rows)
	const from = ` FROM citation c, book a, book b, shelf s
		WHERE a.id = c.book AND b.id = c.cited AND a.publisher = b.publisher AND b.language = 0`
	for _, order := range []string{"c, a, b, s", "c, a, s, b"} { // the second has a Cartesian product below the cycle
		plan := explain(t, db, "SELECT /*+ LEADING("+order+") */ c.id, s.id"+from)
		join := plan[slices.IndexFunc(plan, func(n node) bool { return strings.Contains(n.id, "Join") })]
		require.LessOrEqual(t, join.qError(), 3.0, text(plan))
	}
}

// TestJoinOfSignedAndUnsigned checks that the estimate of a join uses the distinct values of keys that differ in their types.
func TestJoinOfSignedAndUnsigned(t *testing.T) {
	t.Parallel()
	db := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64}).DB
	const parents, children = 3000, 9000
	rows := map[string][]string{}
	for i := range children {
		rows["child"] = append(rows["child"], fmt.Sprintf("(%d,%d)", i, i%parents))
	}
	rows["parent"] = rows["child"][:parents]
	run(t, db, "CREATE TABLE parent (id INT PRIMARY KEY, v INT)")
	run(t, db, "CREATE TABLE child (id INT PRIMARY KEY, parent INT UNSIGNED)")
	fill(t, db, rows)
	plan := explain(t, db, "SELECT c.id + p.v FROM child c JOIN parent p ON p.id = c.parent")
	join := plan[slices.IndexFunc(plan, func(n node) bool { return strings.Contains(n.id, "Join") })]
	require.LessOrEqual(t, join.qError(), 1.5, text(plan))
}
