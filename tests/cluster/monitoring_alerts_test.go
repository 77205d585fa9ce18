package cluster

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/scree-db/scree/server/stopcheck"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// Every alert has a runbook line, and every metric that it names exists. A misspelled name would silence the alert.
func TestAlertsNameExistingMetrics(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	require.NoError(t, c.Nodes.PD().LabelStore(t.Context(), c.Nodes.Stores()[0].ID(), map[string]string{"zone": "a"}))
	have := map[string]bool{"up": true} // Prometheus adds it
	for _, collector := range []prometheus.Collector{c.Gateway, c.Client, c.Nodes.PD().Router(), stopcheck.FailuresTolerated} {
		described(collector, have)
	}
	listed(t, "http://"+c.Nodes.Stores()[0].StatusAddr()+"/metrics", have)
	listed(t, "http://"+c.Nodes.PDAddr()+"/metrics", have)

	text, err := os.ReadFile("../../etc/prometheus/alerts.yml")
	require.NoError(t, err)
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert, Expr         string
				Labels, Annotations map[string]string
			}
		}
	}
	require.NoError(t, yaml.Unmarshal(text, &file))
	require.NotEmpty(t, file.Groups)
	// What remains of an expression without selectors, ranges, label lists and function names are its metrics.
	syntax := regexp.MustCompile(`\{[^}]*\}|\[[^]]*\]|(?:\w+ )?\b(?:by|ignoring|on) ?\([^)]*\)|\w+\(|\b(?:and|or|unless)\b`)
	name := regexp.MustCompile(`\b[a-z]\w*`)
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			assert.Contains(t, []string{"warning", "critical"}, rule.Labels["severity"], rule.Alert)
			assert.NotEmpty(t, rule.Annotations["summary"], rule.Alert)
			assert.NotEmpty(t, rule.Annotations["runbook"], rule.Alert)
			metrics := name.FindAllString(syntax.ReplaceAllString(rule.Expr, " "), -1)
			assert.NotEmpty(t, metrics, rule.Alert)
			for _, metric := range metrics {
				assert.True(t, have[metric] || have[strings.TrimSuffix(metric, "_bucket")], "%s: there is no %s", rule.Alert, metric)
			}
		}
	}
}
