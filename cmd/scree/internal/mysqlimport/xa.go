package mysqlimport

import (
	"fmt"
	"strconv"
	"strings"
)

// preparedXA describes the prepared XA transactions of the source. Their changes are in no snapshot, and XA COMMIT works on a
// read-only server. The source does not tell which databases they change. text is empty if there are none. If the user may not list
// them, text says so and found is false.
func (m *migration) preparedXA() (text string, found bool) {
	var rows [][]string
	denied := m.try(func() {
		// A source without XA, such as Scree, has none.
		_ = m.try(func() { rows = m.from.rows("XA RECOVER") }, codeParse, codeSyntax, codeNotSupported)
	}, codeXAResourceManager, codeSpecificAccessDenied)
	if denied != nil {
		return "prepared XA transactions, if any (the source's user needs XA_RECOVER_ADMIN to list them)", false
	} else if len(rows) == 0 {
		return "", false
	}
	var ids []string
	for _, row := range rows {
		id, err := formatXID(row)
		m.fail(err)
		ids = append(ids, id)
	}
	return "prepared XA transactions (" + strings.Join(ids, "; ") + ")", true
}

// formatXID returns the ID in a row of XA RECOVER, as XA COMMIT takes it.
func formatXID(row []string) (string, error) {
	const formatColumn, lengthColumn, dataColumn = 0, 1, 3
	if len(row) <= dataColumn {
		return "", fmt.Errorf("XA RECOVER: unexpected row %q", row)
	}
	data := row[dataColumn]
	n, err := strconv.Atoi(row[lengthColumn])
	if err != nil || n < 0 || n > len(data) {
		return "", fmt.Errorf("XA RECOVER: unexpected row %q", row)
	}
	if strings.ContainsFunc(data, func(r rune) bool { return r < ' ' || r > '~' }) {
		return fmt.Sprintf("X'%x',X'%x',%s", data[:n], data[n:], row[formatColumn]), nil
	}
	return quoteText(data[:n]) + "," + quoteText(data[n:]) + "," + row[formatColumn], nil
}

// checkNoPreparedXA fails if the source has a prepared XA transaction, and returns a warning if that is unknown.
func (m *migration) checkNoPreparedXA() (warnings []string) {
	if text, found := m.preparedXA(); found {
		m.failf("the source has %s, which can commit while it is read-only: commit them or roll them back", text)
	} else if text != "" {
		return []string{"the source can still commit " + text + ", and the cluster would lack their changes"}
	}
	return nil
}
