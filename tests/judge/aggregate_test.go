package judge

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
)

// aggregates are aggregate functions of a column, @.
var aggregates = strings.Split(`COUNT(@); COUNT(DISTINCT @); COUNT(DISTINCT @, c_n2); SUM(@); SUM(DISTINCT @); AVG(@); AVG(DISTINCT @); MIN(@); MAX(@); MIN(DISTINCT @);
	BIT_AND(@); BIT_OR(@); BIT_XOR(@); STD(@); STDDEV_SAMP(@); VAR_POP(@); VAR_SAMP(@); VARIANCE(@); SUM(@) / COUNT(@); SUM(@ * 2); AVG(@ / 3); SUM(@ > 0);
	GROUP_CONCAT(@ ORDER BY id); GROUP_CONCAT(DISTINCT @ ORDER BY @ SEPARATOR '|');
	GROUP_CONCAT(@, '-', c_n1 ORDER BY id DESC SEPARATOR ''); GROUP_CONCAT(id ORDER BY @, id);
	GROUP_CONCAT(IF(@ IS NULL, NULL, id) ORDER BY @, id)`, ";")

// aggregateQueries group the corner table; the key comes first and names the row.
var aggregateQueries = []string{
	"SELECT 0, %s FROM %s",
	"SELECT 0, %s FROM %s WHERE id < 0",
	"SELECT IFNULL(c_n1, 'none'), %s FROM %s GROUP BY c_n1",
	"SELECT id %% 3, %s FROM %s GROUP BY id %% 3",
	"SELECT c_n2 > 0 AND c_n2 IS NOT NULL, %s FROM %s GROUP BY c_n2 > 0 AND c_n2 IS NOT NULL HAVING COUNT(*) > 1",
}

// sources of rows: the stores, which then aggregate a part each, or a LIMIT, above which the gateway does.
const (
	atStores  = "corner"
	atGateway = "(SELECT * FROM corner LIMIT 1000) corner"
)

// TestAggregates has both servers aggregate every column.
func TestAggregates(t *testing.T) {
	ctx := context.Background()
	c := newComparison(ctx, t, openOracle(t))
	c.exec(ctx, append(settings[0].statements(), "SET SESSION group_concat_max_len = 100000")...)
	for _, name := range corner.ColumnNames() {
		for _, f := range aggregates {
			f = strings.ReplaceAll(strings.TrimSpace(f), "@", name)
			for _, q := range aggregateQueries {
				stores := c.ask(ctx, c.ours, fmt.Sprintf(q, f, atStores))
				gateway := c.ask(ctx, c.ours, fmt.Sprintf(q, f, atGateway))
				oracle := c.ask(ctx, c.oracle, fmt.Sprintf(q, f, atStores))
				stores.warnings, gateway.warnings, oracle.warnings = nil, nil, nil
				c.check("stores and gateway", c.differences(f, stores, gateway), nil)
				c.compare(q, f, gateway, oracle, aggregateDifferences)
			}
		}
	}
	c.logTotals()
}
