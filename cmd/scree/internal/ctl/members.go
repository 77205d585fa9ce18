package ctl

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/net/pdclient"
)

// Members lists the placement drivers.
func (a *Admin) Members(ctx context.Context) (*Table, error) {
	all, leader, err := a.PD.Members(ctx)
	if err != nil {
		return nil, err
	}
	t := &Table{Columns: []string{"id", "address", "peer_address", "leads"}}
	for _, m := range all {
		t.add(m.MemberId, hostOf(m.ClientUrls), hostOf(m.PeerUrls), m.MemberId == leader.GetMemberId())
	}
	return t, nil
}

// RemoveMember removes a placement driver from the cluster. If it was the leader, the others elect a new one immediately.
func (a *Admin) RemoveMember(ctx context.Context, addr string) (*Table, error) {
	err := a.PD.RemoveMember(ctx, addr)
	if errors.Is(err, pdclient.ErrNoMember) {
		nodes, unknown := a.PD.Nodes(ctx)
		if unknown == nil && slices.ContainsFunc(nodes, func(n pdclient.NodeInfo) bool { return n.Addr == addr && n.Removed }) {
			a.Notify("the cluster has already removed the placement driver together with its node")
			err = nil
		}
	}
	if err != nil {
		return nil, err
	}
	return &Table{Columns: []string{"removed"}, Rows: [][]any{{addr}}}, nil
}

// hostOf returns the host and port of the first URL.
func hostOf(urls []string) string {
	if len(urls) == 0 {
		return ""
	}
	_, host, _ := strings.Cut(urls[0], "://")
	return host
}
