// Command serial profiles a running server, and reports the share of its CPU time that single goroutines and mutexes take. A part
// with a share of s limits the server to 1/s cores.
//
//	serial [-seconds N] [-min PERCENT] [-transactions SERIES] [-save FILE] URL
//
// URL is that of a status port. Run the command in the source tree from which the server was built.
//
// Goroutines are grouped by their root function. The serial share of a group is that of its busiest goroutine if they have the
// profile label "loop", and otherwise the mean. The share of a mutex is that of the samples with a frame between its Lock and its
// Unlock. All instances of a mutex count together, so the share of a sharded one is an upper bound. Read locks, and the cost of
// moving cache lines between cores, are not measured.
//
// The report marks the parts that parallel.txt lists as having many instances.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

type options struct {
	url, mainPackage, series, save string
	seconds                        int
	minPercent                     float64
}

func main() {
	log.SetFlags(0)
	var o options
	flag.IntVar(&o.seconds, "seconds", 10, "duration of the profile")
	flag.Float64Var(&o.minPercent, "min", 0.5, "omit shares below this percentage")
	flag.StringVar(&o.mainPackage, "package", "./cmd/scree", "main package of the server")
	flag.StringVar(&o.series, "transactions", "", "prefix of the series in /metrics that count transactions")
	flag.StringVar(&o.save, "save", "", "also write the CPU profile to this file")
	flag.Parse()
	if o.url = flag.Arg(0); flag.NArg() != 1 || o.seconds < 1 {
		log.Fatal("usage: serial [flags] URL; -seconds must be positive")
	}
	if err := run(context.Background(), o, os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, o options, out io.Writer) error {
	before, err := o.transactions(ctx)
	if err != nil {
		return err
	}
	cpu, goroutines, err := o.record(ctx)
	if err != nil {
		return err
	}
	after, err := o.transactions(ctx)
	if err != nil {
		return err
	}
	locks, err := loadSections(o.mainPackage, cpu)
	if err != nil {
		return err
	}
	a := analyze(cpu, goroutines, locks)
	if a.work == 0 {
		return errors.New("the profile has no samples; is the server idle?")
	}
	return a.write(out, o.minPercent, after-before)
}

// censuses is the number of goroutine profiles during a CPU profile. Each briefly stops the server.
const censuses = 4

// record returns a CPU profile, and the goroutines that existed meanwhile.
func (o options) record(ctx context.Context) (cpu []sample, goroutines census, err error) {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		data, err := o.get(ctx, fmt.Sprintf("/debug/pprof/profile?seconds=%d", o.seconds))
		if err == nil && o.save != "" {
			err = os.WriteFile(o.save, data, 0o600)
		}
		if err == nil {
			cpu, err = parseProfile(data)
		}
		return err
	})
	goroutines = census{}
	g.Go(func() error {
		for range censuses {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(time.Duration(o.seconds) * time.Second / (censuses + 1)):
			}
			data, err := o.get(ctx, "/debug/pprof/goroutine")
			if err != nil {
				return err
			}
			samples, err := parseProfile(data)
			if err != nil {
				return err
			}
			goroutines.add(samples)
		}
		return nil
	})
	err = g.Wait()
	return cpu, goroutines, err
}

// transactions returns the sum of the series that count transactions, or 0 if none was named.
func (o options) transactions(ctx context.Context) (float64, error) {
	if o.series == "" {
		return 0, nil
	}
	metrics, err := o.get(ctx, "/metrics")
	if err != nil {
		return 0, err
	}
	return sumSeries(string(metrics), o.series)
}

// sumSeries adds the values of the series with a prefix, in Prometheus's text format.
func sumSeries(metrics, prefix string) (sum float64, err error) {
	err = fmt.Errorf("no series begins with %s", prefix)
	for line := range strings.Lines(metrics) {
		if strings.HasPrefix(line, prefix) {
			var value float64
			if value, err = strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndex(line, " ")+1:]), 64); err != nil {
				return 0, err
			}
			sum += value
		}
	}
	return sum, err
}

func (o options) get(ctx context.Context, path string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, o.url+path, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", request.URL, response.Status, body)
	}
	return body, errors.Join(err, response.Body.Close())
}
