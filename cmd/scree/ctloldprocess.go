package main

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/stopcheck"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
)

// oldProcess identifies a process of a release before 0.6.0, which cannot say whether it may be stopped. All its instances report
// these keys in /config. Other processes on its host have other directories.
type oldProcess struct {
	Host          string `json:"host"`
	AdvertiseHost string `json:"advertise-host"`
	PortOffset    int    `json:"port-offset"`
	DataDir       string `json:"data-dir"`
}

// findOldProcess returns the process that has an HTTP port at addr.
func findOldProcess(ctx context.Context, f ctl.Fetcher, addr string) (p oldProcess, err error) {
	err = ctl.FetchJSON(ctx, f, instances.Instance{Type: setting.Gateway, StatusAddr: addr}, "/config", &p) // or a store
	if errors.Is(err, instances.ErrOldRelease) {
		err = ctl.FetchJSON(ctx, f, instances.Instance{Type: setting.PD, StatusAddr: addr}, "/config", &p)
	}
	return p, err
}

// driverAddr returns the address of the process's placement driver, if it runs one.
func (p oldProcess) driverAddr() string {
	return p.addr(node.DefaultPorts(p.PortOffset).PDClient)
}

func (p oldProcess) addr(port int) string {
	host := cmp.Or(p.AdvertiseHost, p.Host)
	if host == "" || net.ParseIP(host).IsUnspecified() { // a playground; other stores and placement drivers need a host
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// target finds the roles of the process among all instances of its cluster. It fails if one of them is uncertain, because a process
// without roles may always be stopped.
func (p oldProcess) target(ctx context.Context, f ctl.Fetcher, all []instances.Instance) (t stopcheck.Target, err error) {
	owns := func(addr string) (bool, error) {
		i := slices.IndexFunc(all, func(in instances.Instance) bool { return in.StatusAddr == addr })
		if i < 0 {
			return false, nil
		}
		var other oldProcess
		err := ctl.FetchJSON(ctx, f, all[i], "/config", &other)
		return other == p, err
	}
	if own, err := owns(p.driverAddr()); err != nil {
		return t, err
	} else if own {
		t.Driver = p.driverAddr()
	}
	for port := node.DefaultPorts(p.PortOffset).StoreStatus; ; port++ { // the stores of a process have consecutive ports
		if own, err := owns(p.addr(port)); err != nil {
			return t, err
		} else if !own {
			break
		}
		var report stopcheck.StoreReport // the placement driver also lists a replaced store at this address
		if err := ctl.FetchJSON(ctx, f, instances.Instance{StatusAddr: p.addr(port)}, "/status", &report); err != nil {
			return t, err
		}
		t.Stores = append(t.Stores, report.StoreID)
	}
	isOwnGateway := func(in instances.Instance) bool {
		var other oldProcess
		return in.Type == setting.Gateway && ctl.FetchJSON(ctx, f, in, "/config", &other) == nil && other == p
	}
	if t.Driver == "" && t.Stores == nil && !slices.ContainsFunc(all, isOwnGateway) {
		return t, errors.New("the cluster at --pd does not list this process")
	}
	return t, nil
}
