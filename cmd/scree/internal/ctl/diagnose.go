package ctl

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
	"github.com/scree-db/scree/sql-gateway/observe/diagnosis"
)

// Diagnosis describes an archive of the logs, configuration, metrics and profiles of a cluster. The processes remove secrets from
// their configuration and logs. Nothing is collected that shows command lines, function arguments or the keys of regions.
type Diagnosis struct {
	Client    *instances.Client
	Instances []instances.Instance
	// ListErr is why Instances may be incomplete, or nil.
	ListErr error
	// Name is the directory in the archive that contains everything.
	Name string
	// CPUProfile is the length of the CPU profiles. 0 omits them.
	CPUProfile time.Duration
	// LogBytes is how much of the end of each log is collected. 0 omits the logs, whose errors may quote users' values.
	LogBytes int64
	// Activity is the report of the period in question.
	Activity *diagnosis.Report
}

// Timeouts of the first request to an instance, and of the others.
const (
	contactTimeout = 5 * time.Second
	collectTimeout = time.Minute
)

// clusterFiles are the documents of the placement driver that leads: file names and routes.
var clusterFiles = [][2]string{
	{"members.json", "/members"}, {"health.json", "/health"}, {"stores.json", "/stores"}, {"operators.json", "/operators?object=1"},
	{"schedulers.json", "/schedulers"}, {"paused-schedulers.json", "/schedulers?status=paused&timestamp=true"},
	{"overrides.json", "/config/overrides"}, {"placement-rules.json", "/config/placement-rule"},
}

// collector writes one archive. mu guards the fields below it.
type collector struct {
	*Diagnosis
	started time.Time

	mu        sync.Mutex
	archive   *tar.Writer
	err       error // the first error of writing
	missing   []string
	processes map[string]instances.Instance // the instance under which each process's log and profiles are
	driver    *instances.Instance           // a placement driver that has responded
}

// Write writes the archive, a gzipped tar file. It returns a line for everything that could not be collected; the archive has these
// in missing.txt. It fails if no instance responds.
func (d *Diagnosis) Write(ctx context.Context, out io.Writer) (missing []string, err error) {
	zip := gzip.NewWriter(out)
	c := &collector{Diagnosis: d, started: time.Now(), archive: tar.NewWriter(zip), processes: make(map[string]instances.Instance)}
	if d.ListErr != nil {
		c.miss("the list of instances", d.ListErr)
	}
	instances.Each(d.Instances, func(_ int, in instances.Instance) { c.collect(ctx, in) })
	if c.driver == nil {
		c.miss("cluster", errors.New("no placement driver responds"))
	} else {
		for _, f := range clusterFiles {
			c.fetch(ctx, *c.driver, "cluster/"+f[0], f[1])
		}
	}
	c.add("activity.txt", d.Activity.Text(time.UTC))
	activity, err := json.Marshal(d.Activity)
	c.record("activity.json", activity, err)
	slices.Sort(c.missing)
	c.add("missing.txt", []byte(strings.Join(append(slices.Clone(c.missing), ""), "\n")))
	if len(c.processes) == 0 {
		c.err = errors.Join(c.err, errors.New("no instance responds"))
	}
	return c.missing, errors.Join(context.Cause(ctx), c.err, c.archive.Close(), zip.Close())
}

func directoryOf(in instances.Instance) string {
	return in.Type + "-" + strings.NewReplacer(":", "_", "/", "_", `\`, "_", "[", "", "]", "").Replace(in.Addr)
}

// collect adds the files of an instance. The log and the profiles of a process with several instances are collected once.
func (c *collector) collect(ctx context.Context, in instances.Instance) {
	dir := directoryOf(in) + "/"
	contact, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	metrics, err := c.Client.Fetch(contact, in, http.MethodGet, in.Path("/metrics"))
	if errors.Is(err, instances.ErrUnreachable) {
		c.miss(in.String(), err)
		return
	}
	c.record(dir+"metrics.txt", metrics, err)
	config := c.fetch(ctx, in, dir+"config.json", "/config/items")
	if in.Type != setting.PD {
		status, err := c.get(ctx, in, "/status")
		if err == nil {
			status, err = withoutKeys(status)
		}
		c.record(dir+"status.json", status, err)
	}
	ready, err := c.get(ctx, in, "/ready")
	if err != nil {
		ready = []byte(err.Error() + "\n")
	}
	c.add(dir+"ready.txt", ready)
	if first := c.claimProcess(in, processID(in, metrics, config)); first != in {
		c.add(dir+"process.txt", []byte("The log and the profiles of this process are in "+directoryOf(first)+".\n"))
		return
	}
	if c.LogBytes > 0 && c.fetch(ctx, in, dir+"scree.log", fmt.Sprintf("/debug/log?bytes=%d", c.LogBytes)) != nil {
		crash, err := c.get(ctx, in, fmt.Sprintf("/debug/log?crash=1&bytes=%d", c.LogBytes))
		if err != nil || len(crash) > 0 {
			c.record(dir+"scree-crash.log", crash, err)
		}
	}
	c.fetch(ctx, in, dir+"goroutines.txt", "/debug/pprof/goroutine?debug=1")
	c.fetch(ctx, in, dir+"heap.pprof", "/debug/pprof/heap")
	if c.CPUProfile > 0 {
		c.fetch(ctx, in, dir+"cpu.pprof", fmt.Sprintf("/debug/pprof/profile?seconds=%d", max(c.CPUProfile/time.Second, 1)))
	}
}

// processID identifies the process of an instance by its host, start time and data directory. If these are unknown, it identifies
// the instance.
func processID(in instances.Instance, metrics, config []byte) string {
	host, _, err := net.SplitHostPort(in.StatusAddr)
	_, rest, hasStart := bytes.Cut(metrics, []byte("\nprocess_start_time_seconds "))
	var items []setting.Item
	if err == nil && hasStart && json.Unmarshal(config, &items) == nil {
		if i := slices.IndexFunc(items, func(item setting.Item) bool { return item.Name == "data-dir" }); i >= 0 {
			start, _, _ := bytes.Cut(rest, []byte("\n"))
			return fmt.Sprintf("%s %s %s", host, start, items[i].Value)
		}
	}
	return in.String()
}

// claimProcess notes that an instance has responded, and returns the first instance of its process that did.
func (c *collector) claimProcess(in instances.Instance, process string) instances.Instance {
	c.mu.Lock()
	defer c.mu.Unlock()
	if in.Type == setting.PD && c.driver == nil {
		c.driver = &in
	}
	if _, known := c.processes[process]; !known {
		c.processes[process] = in
	}
	return c.processes[process]
}

// withoutKeys removes the bounds of regions from a JSON document. They are keys of rows and indexes, and so contain user data.
func withoutKeys(text []byte) ([]byte, error) {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	var doc any
	if err := dec.Decode(&doc); err != nil {
		return nil, err
	}
	var strip func(any)
	strip = func(v any) {
		switch v := v.(type) {
		case map[string]any:
			delete(v, "start_key")
			delete(v, "end_key")
			for _, child := range v {
				strip(child)
			}
		case []any:
			for _, child := range v {
				strip(child)
			}
		}
	}
	strip(doc)
	return json.MarshalIndent(doc, "", "  ")
}

func (c *collector) get(ctx context.Context, in instances.Instance, route string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, collectTimeout+c.CPUProfile)
	defer cancel()
	return c.Client.Fetch(ctx, in, http.MethodGet, in.Path(route))
}

// fetch adds the response of a route as a file, and returns it. It returns nil if that is missing.
func (c *collector) fetch(ctx context.Context, in instances.Instance, name, route string) []byte {
	body, err := c.get(ctx, in, route)
	c.record(name, body, err)
	return body
}

func (c *collector) record(name string, body []byte, err error) {
	if err != nil {
		c.miss(name, err)
		return
	}
	c.add(name, body)
}

func (c *collector) miss(what string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.missing = append(c.missing, what+": "+strings.ReplaceAll(err.Error(), "\n", "; "))
}

func (c *collector) add(name string, body []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err == nil {
		c.err = c.archive.WriteHeader(&tar.Header{Name: path.Join(c.Name, name), Mode: 0o600, Size: int64(len(body)), ModTime: c.started})
	}
	if c.err == nil {
		_, c.err = c.archive.Write(body)
	}
}
