// Package client runs the client of August 2026.
package client

import (
	"context"
	"testing"

	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/txnkv"

	"github.com/scree-db/scree/tests/lib/clientsuite"
)

var version = clientsuite.Version{
	Reverse: func(txn *clientsuite.Txn, upper, lower []byte) (clientsuite.Iterator, error) {
		return txn.IterReverse(upper, lower)
	},
	BeginPipelined: func(c *txnkv.Client) (*clientsuite.Txn, error) { return c.Begin(tikv.WithPipelinedMemDB()) },
	Flush: func(txn *clientsuite.Txn) error {
		_, err := txn.GetMemBuffer().Flush(true)
		return err
	},
	FlushWait: func(txn *clientsuite.Txn) error { return txn.GetMemBuffer().FlushWait() },
	CommitTS: map[string]func(context.Context, *clientsuite.Txn, []byte) (uint64, error){
		"Get": func(ctx context.Context, txn *clientsuite.Txn, key []byte) (uint64, error) {
			entry, err := txn.Get(ctx, key, kv.WithReturnCommitTS())
			return entry.CommitTS, err
		},
		"BatchGet": func(ctx context.Context, txn *clientsuite.Txn, key []byte) (uint64, error) {
			entries, err := txn.BatchGet(ctx, [][]byte{key}, kv.WithReturnCommitTS())
			return entries[string(key)].CommitTS, err
		},
	},
	Share: func(c *kv.LockCtx) { c.InShareMode = true },
}

func TestClient(t *testing.T) { clientsuite.Run(t, version) }

func TestRawWithTTL(t *testing.T) { clientsuite.RunTTL(t, version) }

func TestKeyspaces(t *testing.T) { clientsuite.RunKeyspaces(t, version) }
