// Package historytoken is the contract between stores, the placement driver and gateways about changes of rows that reading MVCC
// versions does not reveal: range deletions, ingestions, which may have any timestamp, and unsafe recoveries.
//
// The holder of data that is derived from tables acquires a token before it reads them, and stores it with that data. Whatever
// makes such a change revokes the tokens of the tables, before and after. While the holder has the same token, the versions since
// its read are therefore all changes. Tokens are in etcd, so they do not depend on regions, and a cluster that loses its etcd has
// none.
package historytoken

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/codec/tablekey"
)

// Prefix begins the etcd keys of all tokens. The holder's ID follows. A value is the token, a space, and the table IDs as JSON.
const Prefix = "/scree/history/"

// ClientKeysKey is the etcd key of a single token for all keys outside the tables and the catalog, which belong to TiKV clients.
// Its holders only read it, so it is revoked by giving it a new value. It is absent until the first such change.
const ClientKeysKey = "/scree/history-of-client-keys"

// timeout bounds the wait for an unavailable placement driver.
const timeout = 10 * time.Second

func keyOf(holder int64) string { return fmt.Sprintf("%s%020d", Prefix, holder) }

func parse(value []byte) (token string, tables []byte) {
	first, tables, _ := bytes.Cut(value, []byte(" "))
	return string(first), tables
}

// Acquire returns a token for the rows of physical tables. A holder has one token, which it keeps if the tables are the same.
func Acquire(ctx context.Context, etcd clientv3.KV, holder int64, tables []int64) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	wanted, err := json.Marshal(tables)
	if err != nil {
		return "", err
	}
	for key, revision := keyOf(holder), int64(0); ; {
		token := rand.Text()
		resp, err := etcd.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", revision)).
			Then(clientv3.OpPut(key, token+" "+string(wanted))).Else(clientv3.OpGet(key)).Commit()
		if err != nil {
			return "", fmt.Errorf("acquire a history token from the placement driver: %w", err)
		}
		if resp.Succeeded {
			return token, nil
		}
		revision = 0
		for _, kv := range resp.Responses[0].GetResponseRange().Kvs {
			if token, covered := parse(kv.Value); bytes.Equal(covered, wanted) {
				return token, nil
			}
			revision = kv.ModRevision
		}
	}
}

// Held returns the token of each holder, or "" if it has none.
func Held(ctx context.Context, etcd clientv3.KV, holders ...int64) ([]string, error) {
	if len(holders) == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	resp, err := etcd.Get(ctx, keyOf(slices.Min(holders)), clientv3.WithRange(keyOf(slices.Max(holders)+1)))
	if err != nil {
		return nil, fmt.Errorf("read history tokens from the placement driver: %w", err)
	}
	byKey, tokens := make(map[string]string, len(resp.Kvs)), make([]string, len(holders))
	for _, kv := range resp.Kvs {
		byKey[string(kv.Key)], _ = parse(kv.Value)
	}
	for i, holder := range holders {
		tokens[i] = byKey[keyOf(holder)]
	}
	return tokens, nil
}

// Revoker revokes tokens for a store. The zero value is for a store without a placement driver.
type Revoker struct {
	// Etcd returns a client that stays open.
	Etcd func() (*clientv3.Client, error)
}

// Around runs a change of the user keys in r, whose empty end is open. It first revokes the tokens of the tables with rows there,
// in case the store then fails. It does so again afterwards, even if ctx has ended, for the holders that have begun meanwhile.
func (k Revoker) Around(ctx context.Context, r tablekey.Range, change func() error) error {
	if k.Etcd == nil || !overlap(r, allTables) && !hasClientKeys(r) {
		return change()
	}
	if err := k.revoke(ctx, r); err != nil {
		return err
	}
	err := change()
	return errors.Join(err, k.revoke(context.WithoutCancel(ctx), r))
}

var allTables = tablekey.Range{Start: []byte("t"), End: []byte("u")}

var catalogKeys = tablekey.Range{Start: []byte("m"), End: []byte("n")}

func hasClientKeys(r tablekey.Range) bool { return !within(r, allTables) && !within(r, catalogKeys) }

func within(r, bounded tablekey.Range) bool {
	return bytes.Compare(bounded.Start, r.Start) <= 0 && len(r.End) > 0 && bytes.Compare(r.End, bounded.End) <= 0
}

func overlap(r, bounded tablekey.Range) bool {
	return bytes.Compare(r.Start, bounded.End) < 0 && (len(r.End) == 0 || bytes.Compare(bounded.Start, r.End) < 0)
}

func (k Revoker) revoke(ctx context.Context, r tablekey.Range) error {
	etcd, err := k.Etcd()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if hasClientKeys(r) {
		if _, err := etcd.Put(ctx, ClientKeysKey, rand.Text()); err != nil {
			return fmt.Errorf("record a range deletion at the placement driver: %w", err)
		}
	}
	resp, err := etcd.Get(ctx, Prefix, clientv3.WithPrefix())
	if err != nil {
		return fmt.Errorf("list history tokens at the placement driver: %w", err)
	}
	for _, kv := range resp.Kvs {
		var tables []int64
		_, list := parse(kv.Value)
		readable := json.Unmarshal(list, &tables) == nil // any other may cover the range
		if readable && !slices.ContainsFunc(tables, func(id int64) bool { return overlap(r, tablekey.RecordRange(id)) }) {
			continue
		}
		if _, err := etcd.Delete(ctx, string(kv.Key)); err != nil {
			return fmt.Errorf("revoke a history token at the placement driver: %w", err)
		}
	}
	return nil
}
