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

// Members returns all placement drivers and their leader, which is nil if there is currently none.
func (c *Client) Members(ctx context.Context) (all []*pdpb.Member, leader *pdpb.Member, err error) {
	resp, err := c.lib().GetAllMembers(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("list the placement drivers: %w", err)
	}
	if !c.knowsAll(resp.Members) {
		if err := c.lib().GetServiceDiscovery().CheckMemberChanged(); err != nil {
			return nil, nil, fmt.Errorf("refresh the list of placement drivers: %w", err)
		}
	}
	return resp.Members, resp.Leader, nil
}

// knowsAll reports whether the client has the URLs of all members, and so can fail over to any of them.
func (c *Client) knowsAll(members []*pdpb.Member) bool {
	known := c.urls()
	return !slices.ContainsFunc(members, func(m *pdpb.Member) bool {
		return slices.ContainsFunc(m.ClientUrls, func(url string) bool { return !slices.Contains(known, url) })
	})
}

// ErrNoMember is wrapped by the error of RemoveMember for an address that no member has.
var ErrNoMember = errors.New("no placement driver")

// RemoveMember permanently removes a placement driver from the cluster, whether or not it is running. addr is its client address or
// its peer address.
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
		return fmt.Errorf("%w at %s; the members are %s", ErrNoMember, addr, strings.Join(known, ", "))
	case len(others) == 0:
		return fmt.Errorf("cannot remove the placement driver at %s: it is the only voting member", addr)
	}
	// Send the request to the other members: a removed member shuts down, possibly before it responds.
	etcd, err := c.etcdOf(others)
	if err != nil {
		return err
	}
	defer etcd.Close()
	_, err = etcd.MemberRemove(ctx, removed.ID)
	switch {
	case errors.Is(err, rpctypes.ErrUnhealthy):
		return fmt.Errorf("remove the placement driver at %s: the other members have not been connected for long enough; "+
			"retry in a few seconds", addr)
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

// hosts returns the host:port of each URL. The scheme is optional.
func hosts(urls []string) []string {
	out := make([]string, len(urls))
	for i, text := range urls {
		out[i] = text
		if u, err := url.Parse(text); err == nil && u.Host != "" {
			out[i] = u.Host
		}
	}
	return out
}
