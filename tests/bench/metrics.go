package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
)

const (
	scanRowsMetric   = "scree_columnar_scan_rows_total"
	pendingMetric    = "scree_columnar_pending"
	deltaBytesMetric = `scree_columnar_size_bytes{where="delta"}`
)

// metricSums maps series, as Prometheus prints them, to their sums over all stores.
type metricSums map[string]float64

func (d *deployment) columnarMetrics(ctx context.Context) (metricSums, error) {
	m := metricSums{}
	for _, address := range d.storeStatusAddresses() {
		page, err := httpGet(ctx, d.metricsURL(address))
		if err != nil {
			return nil, err
		}
		if err := m.add(page); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// metricsClient reads the public pages of the benchmark's own processes on loopback.
var metricsClient = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}

func httpGet(ctx context.Context, url string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	response, err := metricsClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("GET %s: %s", url, response.Status)
	}
	page, err := io.ReadAll(response.Body)
	return string(page), err
}

// seriesName reduces a series to its name and its label "from" or "where".
func seriesName(series string) string {
	name, labels, _ := strings.Cut(strings.TrimSuffix(series, "}"), "{")
	for label := range strings.SplitSeq(labels, ",") {
		if strings.HasPrefix(label, "from=") || strings.HasPrefix(label, "where=") {
			return name + "{" + label + "}"
		}
	}
	return name
}

// add adds the columnar metrics of a page in Prometheus' text format.
func (m metricSums) add(page string) error {
	for line := range strings.Lines(page) {
		if !strings.HasPrefix(line, "scree_columnar_") {
			continue
		}
		series, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		value, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return fmt.Errorf("metric %s: %w", series, err)
		}
		m[seriesName(series)] += value
	}
	return nil
}

// scanSources describes where the scans of an interval found their rows.
type scanSources struct {
	rows, delta, total float64 // total includes rows that zone maps skipped
	deltaSize          string  // at the end of the interval
}

func (m metricSums) since(before metricSums) scanSources {
	read := func(from string) float64 {
		series := fmt.Sprintf("%s{from=%q}", scanRowsMetric, from)
		return m[series] - before[series]
	}
	s := scanSources{rows: read("rows"), delta: read("delta"), deltaSize: "-"}
	s.total = s.rows + s.delta + read("columns") + read("skipped")
	if size, ok := m[deltaBytesMetric]; ok {
		s.deltaSize = fmt.Sprintf("%.1f", size/(1<<20))
	}
	return s
}

// percent formats a number of rows as a share of all.
func (s scanSources) percent(rows float64) string {
	if s.total == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f", 100*rows/s.total)
}

// observe runs f and returns the sources of the rows that were scanned meanwhile.
func (d *deployment) observe(ctx context.Context, f func() error) (scanSources, error) {
	before, err := d.columnarMetrics(ctx)
	if err != nil {
		return scanSources{}, err
	}
	if err := f(); err != nil {
		return scanSources{}, err
	}
	after, err := d.columnarMetrics(ctx)
	return after.since(before), err
}
