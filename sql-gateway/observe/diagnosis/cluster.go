// Package diagnosis explains a period of a cluster's past.
//
// Cluster reads the histories of all processes. NewReport sums them up and derives findings. The console draws a Report, and
// `scree ctl diagnose` prints it.
package diagnosis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// Route is where every instance serves the history of its process.
const Route = "/debug/history"

// SignatureParameter carries a gateway's proof that it is one. Only then does a response have the keys of locked rows.
const SignatureParameter = "signature"

// Cluster reads the histories of a cluster's processes. It is safe for concurrent use.
type Cluster struct {
	// Local is the history of this process, or nil.
	Local *history.Recorder
	// Client and List reach the other processes. They are nil if there are none.
	Client *instances.Client
	List   func(context.Context) ([]instances.Instance, error)
	// Sign returns the value of SignatureParameter for the gateway at an address. It may be nil.
	Sign func(addr string) string
}

// Timeouts for the list of instances or the first response of one, and for a history.
const (
	contactTimeout = 2 * time.Second
	readTimeout    = 20 * time.Second
)

// Read returns the extracts of the processes in order of name, as far as v may see them. missing says what they lack.
func (c *Cluster) Read(ctx context.Context, q history.Query, v history.Viewer) (extracts []*history.Extract, missing []string) {
	if !v.All {
		if q.User = v.User; q.User == "" {
			return nil, []string{"the anonymous user has no history"}
		}
	}
	processes, missing := c.processes(ctx, missingHistory)
	ctx, cancel := context.WithTimeout(ctx, overload.Stretch(readTimeout))
	defer cancel()
	results, errs := make([]*history.Extract, len(processes)), make([]error, len(processes))
	instances.Each(processes, func(i int, in instances.Instance) { results[i], errs[i] = c.read(ctx, in, q) })
	for i, x := range results {
		if errs[i] != nil {
			missing = append(missing, describeMissing(missingHistory, processes[i], errs[i]))
			continue
		}
		x.Restrict(v)
		extracts = append(extracts, x)
		for _, problem := range x.Problems {
			missing = append(missing, x.Process.Name+": "+problem)
		}
	}
	slices.SortFunc(extracts, func(a, b *history.Extract) int { return strings.Compare(a.Process.Name, b.Process.Name) })
	slices.Sort(missing)
	return extracts, slices.Compact(missing)
}

// Unreachable describes the instances that do not respond.
func (c *Cluster) Unreachable(ctx context.Context) []string {
	_, missing := c.processes(ctx, "the %s %s cannot be reached: %v")
	return missing
}

const missingHistory = "the history of the %s %s is missing: %v"

// describeMissing formats the role and the address of an instance, and an error.
func describeMissing(format string, in instances.Instance, err error) string {
	role := map[string]string{setting.PD: "placement driver", setting.Store: "store", setting.Gateway: "gateway"}[in.Type]
	return fmt.Sprintf(format, role, in.Addr, err)
}

// processes returns one instance of each process that responds, preferably its gateway. format describes the others.
func (c *Cluster) processes(ctx context.Context, format string) (_ []instances.Instance, missing []string) {
	byName := make(map[string]instances.Instance)
	if c.List != nil {
		listing, cancel := context.WithTimeout(ctx, overload.Stretch(contactTimeout))
		defer cancel()
		list, err := c.List(listing)
		if err != nil {
			missing = append(missing, "the list of processes is incomplete: "+strings.ReplaceAll(err.Error(), "\n", "; "))
		}
		found, errs := c.Identify(ctx, list)
		for i, in := range list {
			if errs[i] != nil {
				missing = append(missing, describeMissing(format, in, errs[i]))
			} else if byName[found[i].Name].Type != setting.Gateway {
				byName[found[i].Name] = in
			}
		}
	}
	if c.Local != nil {
		name := c.Local.Process().Name
		byName[name] = instances.Instance{Type: setting.Gateway, Addr: name}
	}
	return slices.Collect(maps.Values(byName)), missing
}

// Identify returns the process of each instance, or an error for it.
func (c *Cluster) Identify(ctx context.Context, list []instances.Instance) ([]history.Process, []error) {
	found, errs := make([]history.Process, len(list)), make([]error, len(list))
	instances.Each(list, func(i int, in instances.Instance) {
		ctx, cancel := context.WithTimeout(ctx, overload.Stretch(contactTimeout))
		defer cancel()
		x, err := c.read(ctx, in, history.Query{Part: history.Identity})
		if errs[i] = err; err == nil {
			found[i] = x.Process
		}
	})
	return found, errs
}

func (c *Cluster) read(ctx context.Context, in instances.Instance, q history.Query) (*history.Extract, error) {
	if c.Client == nil || c.Local != nil && in.Addr == c.Local.Process().Name {
		return c.readLocal(ctx, q)
	}
	path := in.Path(Route) + "?" + q.Encode()
	if c.Sign != nil && in.Type == setting.Gateway && q.Part != history.Identity {
		path += "&" + SignatureParameter + "=" + url.QueryEscape(c.Sign(in.Addr))
	}
	text, err := c.Client.Fetch(ctx, in, http.MethodGet, path)
	if err != nil {
		return nil, err
	}
	return history.DecodeExtract(text)
}

// readLocal returns when ctx ends, even if the disk hangs.
func (c *Cluster) readLocal(ctx context.Context, q history.Query) (*history.Extract, error) {
	var (
		x    *history.Extract
		err  error
		done = make(chan struct{})
	)
	go func() {
		defer close(done)
		x, err = c.Local.Read(ctx, q)
	}()
	select {
	case <-done:
		return x, err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// Report explains a period, which it limits to the last week and extends to whole windows.
func (c *Cluster) Report(ctx context.Context, p history.Period, now time.Time, v history.Viewer) (*Report, error) {
	return c.report(ctx, history.Summary, p, now, v)
}

// Metrics returns a report that has only the metrics of the processes. The caller must check for the privilege PROCESS.
func (c *Cluster) Metrics(ctx context.Context, p history.Period, now time.Time) (*Report, error) {
	return c.report(ctx, history.Metrics, p, now, history.Viewer{All: true})
}

func (c *Cluster) report(
	ctx context.Context, part history.Part, p history.Period, now time.Time, v history.Viewer,
) (*Report, error) {
	p = history.Period{Begin: max(p.Begin, now.Unix()-history.Retention), End: min(p.End, now.Unix()+1)}
	if p.Seconds() <= 0 {
		return nil, ErrPeriod
	}
	step := history.StepFor(p, now.Unix())
	p = history.Period{Begin: p.Begin / step * step, End: (p.End + step - 1) / step * step}
	extracts, missing := c.Read(ctx, history.Query{Part: part, Period: p, Step: step}, v)
	r := NewReport(p, step, now, extracts)
	r.Missing, r.OwnOnly = missing, !v.All
	return r, context.Cause(ctx)
}

// ErrPeriod is returned for a period about which there can be no history.
var ErrPeriod = errors.New("the period must begin before it ends, and overlap the last 7 days")
