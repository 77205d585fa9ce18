// Package gcquery is how the placement driver asks the gateways which versions they still need, before it follows a client's
// proposal for the safe point. The gateways' barriers are not enough for that: they cover only transactions that have run for some
// seconds, and a proposal may be the present.
//
// The exchange is in etcd:
//
//	/scree/gc/query       the latest proposal; gateways watch it
//	/scree/gc/answer/ID   the Answer of a gateway as JSON, attached to its lease
//
// A gateway answers once when it starts. One without an answer is not waited for.
package gcquery

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/clock"
)

// The keys of the exchange.
const (
	QueryKey     = "/scree/gc/query"
	AnswerPrefix = "/scree/gc/answer/"
)

// Answer says that, from the timestamp AsOf on, a gateway reads at or above Needs.
type Answer struct {
	AsOf  uint64 `json:"as_of"`
	Needs uint64 `json:"needs"`
}

// pollInterval is how often Ask reads the answers.
const pollInterval = 10 * time.Millisecond

// Ask returns how much of a proposal the gateways allow, and the gateway that allows the least, if that is not all. The proposal
// must not be in the future. A gateway that has not answered it within patience counts with its previous answer.
func Ask(ctx context.Context, etcd clientv3.KV, proposal uint64, patience time.Duration) (ts uint64, gateway string, err error) {
	if _, err := etcd.Put(ctx, QueryKey, strconv.FormatUint(proposal, 10)); err != nil {
		return 0, "", fmt.Errorf("ask the gateways for their oldest transactions: %w", err)
	}
	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		ts, gateway, complete, err := readAnswers(ctx, etcd, proposal)
		if err != nil || complete || clock.Sleep(waiting, pollInterval) != nil {
			return ts, gateway, err
		}
	}
}

func readAnswers(ctx context.Context, etcd clientv3.KV, proposal uint64) (ts uint64, gateway string, complete bool, err error) {
	resp, err := etcd.Get(ctx, AnswerPrefix, clientv3.WithPrefix())
	if err != nil {
		return 0, "", false, fmt.Errorf("read the oldest transactions of the gateways: %w", err)
	}
	ts, complete = proposal, true
	for _, kv := range resp.Kvs {
		var a Answer
		if err := json.Unmarshal(kv.Value, &a); err != nil {
			return 0, "", false, fmt.Errorf("stored %s: %w", kv.Key, err)
		}
		complete = complete && a.AsOf >= proposal
		if a.Needs < ts {
			ts, gateway = a.Needs, strings.TrimPrefix(string(kv.Key), AnswerPrefix)
		}
	}
	return ts, gateway, complete, nil
}
