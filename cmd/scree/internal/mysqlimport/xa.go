package mysqlimport

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/sqlclient"
)

// preparedXA describes the prepared XA transactions of the source. Their changes are in no snapshot, and XA COMMIT works on a
// read-only server. The source does not tell which databases they change. text is empty if there are none. If the user may not list
// them, text says so and found is false.
func preparedXA(ctx context.Context, from querier) (text string, found bool, err error) {
	rows, err := queryRows(ctx, from, "XA RECOVER")
	switch {
	case sqlclient.IsCode(err, codeParse, codeSyntax, codeNotSupported): // a source without XA, such as Scree
		return "", false, nil
	case sqlclient.IsCode(err, codeXAResourceManager, codeSpecificAccessDenied):
		return "prepared XA transactions, if any (the source's user needs XA_RECOVER_ADMIN to list them)", false, nil
	case err != nil:
		return "", false, fmt.Errorf("XA RECOVER: %w", err)
	case len(rows) == 0:
		return "", false, nil
	}
	ids := make([]string, len(rows))
	for i, row := range rows {
		if ids[i], err = formatXID(row); err != nil {
			return "", false, err
		}
	}
	return "prepared XA transactions (" + strings.Join(ids, "; ") + ")", true, nil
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

// checkNoPreparedXA returns an error if the source has a prepared XA transaction, and a warning if that is unknown.
func checkNoPreparedXA(ctx context.Context, from querier) (warning string, err error) {
	text, found, err := preparedXA(ctx, from)
	switch {
	case found:
		return "", errors.New("the source has " + text + ", which can commit while it is read-only: commit them or roll them back")
	case text != "":
		return "the source can still commit " + text + ", and the cluster would lack their changes", nil
	}
	return "", err
}
