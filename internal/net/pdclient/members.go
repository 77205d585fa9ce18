package pdclient

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Members lists the placement drivers, and which of them leads: nil if none does now.
func (c *Client) Members(ctx context.Context) (all []*pdpb.Member, leader *pdpb.Member, err error) {
	resp, err := c.lib().GetAllMembers(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("list the placement drivers: %w", err)
	}
	if !c.knows(resp.Members) {
		if err := c.lib().GetServiceDiscovery().CheckMemberChanged(); err != nil {
			return nil, nil, fmt.Errorf("follow the placement drivers: %w", err)
		}
	}
	return resp.Members, resp.Leader, nil
}

// knows reports whether the client would find all members if one of them failed now.
func (c *Client) knows(members []*pdpb.Member) bool {
	known := c.urls()
	return !slices.ContainsFunc(members, func(m *pdpb.Member) bool {
		return slices.ContainsFunc(m.ClientUrls, func(url string) bool { return !slices.Contains(known, url) })
	})
}

// RemoveMember takes a placement driver out of the cluster for good, whether it runs or not. addr is where clients or other
// placement drivers reach it.
func (c *Client) RemoveMember(ctx context.Context, addr string) error {
	list, err := c.etcdMembers(ctx)
	if err != nil {
		return err
	}
	var removed *etcdserverpb.Member
	var others, known []string
	for _, m := range list {
		addrs := hosts(slices.Concat(m.ClientURLs, m.PeerURLs))
		if slices.Contains(addrs, addr) {
			removed = m
			continue
		}
		known = append(known, addrs[0])
		if !m.IsLearner {
			others = append(others, m.ClientURLs...)
		}
	}
	switch {
	case removed == nil:
		return fmt.Errorf("no placement driver is at %s; there are %s", addr, strings.Join(known, ", "))
	case len(others) == 0:
		return fmt.Errorf("the placement driver at %s is the only one", addr)
	}
	// One that is removed ends, perhaps before it has answered.
	etcd, err := c.etcdOf(others)
	if err != nil {
		return err
	}
	defer etcd.Close()
	_, err = etcd.MemberRemove(ctx, removed.ID)
	switch {
	case errors.Is(err, rpctypes.ErrUnhealthy):
		return fmt.Errorf("remove the placement driver at %s: the others have not been connected for long enough; try again in some seconds", addr)
	case err != nil:
		return fmt.Errorf("remove the placement driver at %s: %w", addr, err)
	}
	return nil
}

func (c *Client) etcdMembers(ctx context.Context) ([]*etcdserverpb.Member, error) {
	etcd, err := c.Etcd()
	if err != nil {
		return nil, err
	}
	defer etcd.Close()
	list, err := etcd.MemberList(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the placement drivers: %w", err)
	}
	return list.Members, nil
}

// hosts are the hosts and ports of URLs.
func hosts(urls []string) []string {
	out := make([]string, len(urls))
	for i, text := range urls {
		if u, err := url.Parse(text); err == nil {
			out[i] = u.Host
		}
	}
	return out
}
