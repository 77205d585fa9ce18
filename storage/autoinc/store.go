package autoinc

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage/kvclient"
)

// KeyPrefix begins the key of a counter. The table's ID follows in memcomparable form. The value is a big-endian uint64.
const KeyPrefix = "m_a"

// Key returns the key of a table's counter.
func Key(table int64) []byte { return memcmp.AppendInt64([]byte(KeyPrefix), table) }

// DecodeCounter decodes the value of a counter's key. A missing counter is 0.
func DecodeCounter(key, val []byte) (uint64, error) {
	switch len(val) {
	case 0:
		return 0, nil
	case 8:
		return binary.BigEndian.Uint64(val), nil
	}
	return 0, fmt.Errorf("meta key %q has %d bytes: want a counter of 8", key, len(val))
}

// EncodeCounter is the inverse of DecodeCounter.
func EncodeCounter(v uint64) []byte { return binary.BigEndian.AppendUint64(nil, v) }

// begin starts a transaction on counters. Like other metadata, they precede bulk work, and may be written on an almost full disk.
func begin(ctx context.Context, client *kvclient.Client) (*kvclient.Txn, error) {
	txn, err := client.Begin(ctx)
	if err == nil {
		txn.SetDiskFullOpt(kvrpcpb.DiskFullOpt_AllowedOnAlmostFull)
		txn.SetPriority(kvrpcpb.CommandPri_High)
	}
	return txn, err
}

// isRace reports whether a transaction on a counter has failed in a way that the next one repairs.
func isRace(err error) bool {
	return errors.As(err, new(*kvclient.WriteConflictError)) || errors.Is(err, kvclient.ErrRolledBack) ||
		errors.As(err, new(*kvclient.UndeterminedError))
}
