package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/admission"
)

// A placement driver that starts on an empty directory without --join founds a cluster, even if its address is that of a member of
// another one. The addresses that a process was given can therefore belong to two clusters.

const (
	// identifyTimeout bounds one round of questions to the placement drivers.
	identifyTimeout = time.Second
	// foundingWait is how long a process waits for the other addresses if the only cluster that answers is empty or not its own.
	foundingWait = 10 * time.Second
)

// chooseDrivers returns the addresses to connect to: those of addrs that answer for one cluster. It prefers the cluster of the
// store in the directory, and then one that is not empty. If there is none, it tries the addresses of the known cluster.
func chooseDrivers(ctx context.Context, o ClusterOptions, addrs []string, known knownCluster) ([]string, error) {
	own, err := admission.LoadIdent(vfs.Default, o.storeDir(0))
	if err != nil {
		return nil, err
	}
	var successors []string
	if own.ClusterID == known.ID || own.ClusterID == 0 && slices.Equal(known.Configured, addrs) {
		successors = slices.DeleteFunc(slices.Clone(known.Drivers), func(addr string) bool { return slices.Contains(addrs, addr) })
	}
	if len(addrs) == 1 && len(successors) == 0 {
		return addrs, nil
	}
	for since := time.Now(); ; {
		answers := identifyDrivers(ctx, o, addrs, own.ClusterID)
		if !slices.ContainsFunc(slices.Collect(maps.Values(answers)), func(a pdclient.Identity) bool { return !a.Empty }) {
			if found := leadingTo(identifyDrivers(ctx, o, successors, known.ID), known.ID); len(found) > 0 {
				return found, nil
			}
		}
		final := len(answers) > len(addrs)/2 || time.Since(since) > foundingWait
		cluster, err := chooseCluster(answers, own.ClusterID, final)
		if err != nil {
			return nil, err
		}
		if cluster != 0 {
			// The client refuses a list with two clusters, and a silent address may be of another one. It discovers the other members.
			return slices.DeleteFunc(slices.Clone(addrs), func(addr string) bool { return answers[addr].ClusterID != cluster }), nil
		}
		if clock.Sleep(ctx, connectRetry) != nil {
			return addrs, nil // the attempt to connect reports the failure
		}
	}
}

// identifyDrivers returns the answers of the placement drivers by address. It stops waiting once one of the cluster own has
// answered.
func identifyDrivers(ctx context.Context, o ClusterOptions, addrs []string, own uint64) map[string]pdclient.Identity {
	ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
	defer cancel()
	type answer struct {
		addr string
		pdclient.Identity
		err error
	}
	results := make(chan answer, len(addrs))
	for _, addr := range addrs {
		go func() {
			id, err := pdclient.Identify(ctx, addr, o.TLS)
			results <- answer{addr, id, err}
		}()
	}
	answers := map[string]pdclient.Identity{}
	for range addrs {
		a := <-results
		if a.err != nil {
			o.Logger.Debug("placement driver does not answer", "err", a.err)
			continue
		}
		if answers[a.addr] = a.Identity; a.ClusterID == own {
			cancel()
		}
	}
	return answers
}

// leadingTo returns the addresses that answer for a cluster and know its leader.
func leadingTo(answers map[string]pdclient.Identity, cluster uint64) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(answers)), func(addr string) bool {
		return answers[addr].ClusterID != cluster || !answers[addr].HasLeader
	})
}

// chooseCluster returns the cluster to join, or 0 to ask again. own is 0 if the process has no cluster yet. final is set if
// further answers are not worth waiting for.
func chooseCluster(answers map[string]pdclient.Identity, own uint64, final bool) (uint64, error) {
	empty := map[uint64]bool{}
	for _, a := range answers {
		empty[a.ClusterID] = empty[a.ClusterID] || a.Empty
	}
	if _, ok := empty[own]; ok {
		return own, nil
	}
	all := slices.Sorted(maps.Keys(empty))
	used := slices.DeleteFunc(slices.Clone(all), func(id uint64) bool { return empty[id] })
	switch {
	case len(used) > 1 && own == 0:
		return 0, fmt.Errorf("the addresses %v belong to different clusters, %v: list only those of one cluster in --pd or --join",
			slices.Sorted(maps.Keys(answers)), used)
	case len(used) > 0 && (own == 0 || final):
		return used[0], nil
	case len(all) > 0 && final:
		return all[0], nil
	}
	return 0, nil
}
