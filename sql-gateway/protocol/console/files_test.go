package console_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// fileSurvey is the response to a survey request.
type fileSurvey struct {
	Name     string
	Rows     int64
	Columns  []struct{ Name, Type string }
	Head     [][]*string
	Question *struct {
		Message string
		Answers []struct{ Meaning string }
	}
}

// uploadFile uploads a file and returns its API path.
func uploadFile(t *testing.T, name, content string) string {
	t.Helper()
	status, answer := ask(t, open, "/api/files?name="+name, content, nil)
	require.Equal(t, http.StatusOK, status, answer)
	var sent struct{ ID string }
	require.NoError(t, json.Unmarshal([]byte(answer), &sent))
	return "/api/files/" + sent.ID
}

func survey(t *testing.T, file, how string) (g fileSurvey) {
	t.Helper()
	status, answer := ask(t, open, file+"/survey", how, nil)
	require.Equal(t, http.StatusOK, status, answer)
	require.NoError(t, json.Unmarshal([]byte(answer), &g))
	return g
}

// A file is uploaded, surveyed and loaded with the user's column changes. The upload is then removed.
func TestFileImport(t *testing.T) {
	file := uploadFile(t, "Staff%202026.csv", "nr;zip;born\n1;1.234,50;31.12.1990\n2;7,25;\n")
	g := survey(t, file, `{}`)
	require.Equal(t, "staff_2026", g.Name)
	require.EqualValues(t, 2, g.Rows)
	require.Equal(t, []struct{ Name, Type string }{{"nr", "INT"}, {"zip", "DECIMAL(18,2)"}, {"born", "DATE"}}, g.Columns)
	require.Equal(t, []string{"1|1234.50|1990-12-31", "2|7.25|NULL"}, result{Rows: g.Head}.values())

	const load = `{"db": "test", "table": "staff", "mode": "create", "columns": [{"name": "id", "type": "BIGINT", "key": true}, ` +
		`{"name": "zip", "type": "VARCHAR(20)"}, {"name": "born", "type": "DATE"}]}`
	status, answer := ask(t, open, file+"/load", load, nil)
	require.Equal(t, http.StatusOK, status, answer)
	require.Contains(t, answer, `"rows":2`)
	require.Equal(t, []string{"1|1.234,50|1990-12-31", "2|7,25|NULL"},
		run(t, "SELECT id, zip, born FROM staff ORDER BY id", 0).values())
	status, answer = ask(t, open, file+"/survey", `{}`, nil)
	require.Equal(t, http.StatusBadRequest, status, answer)
}

// An ambiguous file produces a question, and the answer resolves it. A failed load keeps the upload and leaves no table.
func TestAmbiguousFileAsksQuestion(t *testing.T) {
	file := uploadFile(t, "days.csv", "day,n\n03/04/2026,1\n05/06/2026,x\n")
	q := survey(t, file, `{}`).Question
	require.Contains(t, q.Message, "03/04/2026 in column day, line 2")
	require.Equal(t, "2026-04-03", q.Answers[0].Meaning)
	require.Equal(t, "2026-03-04", *survey(t, file, `{"order": "mdy"}`).Head[0][0])

	const load = `{"db": "test", "table": "days", "mode": "create", ` +
		`"columns": [{"name": "day", "type": "DATE"}, {"name": "n", "type": "INT"}]}`
	_, answer := ask(t, open, file+"/load", load, nil)
	require.Contains(t, answer, "do not fit")
	require.Empty(t, run(t, "SHOW TABLES LIKE 'days'", 0).Rows)
	_, answer = ask(t, open, file+"/load", strings.ReplaceAll(load, "INT", "TEXT"), nil)
	require.Contains(t, answer, `"rows":2`)
	status, answer := ask(t, open, uploadFile(t, "x.csv", "\n")+"/survey", `{}`, nil)
	require.Equal(t, http.StatusUnprocessableEntity, status)
	require.JSONEq(t, `{"message": "x.csv: the file is empty"}`, answer)
}

// Without valid credentials, a request can neither upload a file nor read another user's.
func TestFileNeedsLogin(t *testing.T) {
	file := uploadFile(t, "own.csv", "a\n1\n")
	for _, user := range []string{"root", "unknown"} {
		status, _ := ask(t, open, file+"/survey", `{}`, func(r *http.Request) { r.SetBasicAuth(user, "wrong") })
		require.Equal(t, http.StatusUnauthorized, status)
	}
	status, _ := ask(t, locked, "/api/files", "a\n1\n", nil)
	require.Equal(t, http.StatusUnauthorized, status)
}

// The settings of `scree import` apply to uploads, and a load reports what it changes to fit the chosen types.
func TestFileSettingsAndFindings(t *testing.T) {
	file := uploadFile(t, "sums.csv", "name,n\nx,1.50\ny,2.25\nTotal,3.75\n")
	require.EqualValues(t, 2, survey(t, file, `{}`).Rows)
	g := survey(t, file, `{"keep_rows": true, "all_text": true}`)
	require.EqualValues(t, 3, g.Rows)
	require.Equal(t, "VARCHAR(255)", g.Columns[1].Type)
	_, answer := ask(t, open, file+"/load", `{"db": "test", "table": "sums", "mode": "create", `+
		`"columns": [{"name": "name", "type": "TEXT"}, {"name": "n", "type": "DECIMAL(4,1)"}]}`, nil)
	require.Contains(t, answer, "rounded to fit DECIMAL(4,1)")
	require.Contains(t, answer, `"rows":3`)

	require.Len(t, survey(t, uploadFile(t, "rows.json", "[[1],[2]]"), `{}`).Question.Answers, 2)
}
