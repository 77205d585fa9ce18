package launch

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// statusPorts are the ports on which the commands serve metrics and profiles.
var statusPorts = map[string]int{"playground": 10080, "node": 10080, "gateway": 10080, "store": 20180, "pd": 2379}

// statusClient leaves no connection open in the process that it observes.
var statusClient = &http.Client{Timeout: Patience, Transport: &http.Transport{DisableKeepAlives: true}}

// flag returns the argument that follows a flag, or "".
func (p *Process) flag(name string) string {
	if i := slices.Index(p.cmd.Args, name); i >= 0 && i+1 < len(p.cmd.Args) {
		return p.cmd.Args[i+1]
	}
	return ""
}

func (p *Process) portOffset() string { return cmp.Or(p.flag("--port-offset"), "0") }

// Name identifies a scree server within its cluster, also across restarts.
func (p *Process) Name() string { return p.cmd.Args[1] + " --port-offset " + p.portOffset() }

// status returns a page from the status port of a scree server without TLS.
func (p *Process) status(path string) (string, error) {
	offset, err := strconv.Atoi(p.portOffset())
	if err != nil {
		return "", err
	}
	port, ok := statusPorts[p.cmd.Args[1]]
	if !ok {
		return "", fmt.Errorf("%s has no status port", p.cmd)
	}
	resp, err := statusClient.Get(fmt.Sprintf("http://127.0.0.1:%d%s", port+offset, path))
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("get %s of %s: %s", path, p.Name(), resp.Status)
	}
	page, err := io.ReadAll(resp.Body)
	return string(page), err
}

// Goroutines returns the goroutine profile of a scree server, in text form.
func (p *Process) Goroutines() (string, error) { return p.profile("goroutine?debug=1") }

// CollectGarbage runs the garbage collector of a scree server.
func (p *Process) CollectGarbage() error {
	_, err := p.profile("heap?gc=1")
	return err
}

func (p *Process) profile(name string) (string, error) {
	path := "/debug/pprof/" + name
	if p.cmd.Args[1] == "pd" {
		return p.status("/pd/api/v1" + path)
	}
	return p.status(path)
}

// Metrics returns the samples of a scree server by series, such as scree_local_reads_total{result="served"}.
func (p *Process) Metrics() (map[string]float64, error) {
	page, err := p.status("/metrics")
	if err != nil {
		return nil, err
	}
	samples := map[string]float64{}
	for line := range strings.Lines(page) {
		if i := strings.LastIndexByte(line, ' '); i > 0 && line[0] != '#' {
			if samples[line[:i]], err = strconv.ParseFloat(strings.TrimSpace(line[i:]), 64); err != nil {
				return nil, fmt.Errorf("metrics of %s: %w", p.Name(), err)
			}
		}
	}
	return samples, nil
}
