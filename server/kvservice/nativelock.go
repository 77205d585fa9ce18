package kvservice

import (
	"context"
	"reflect"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/storage"
)

var lockCommand = byRequest[reflect.TypeFor[*kvrpcpb.PessimisticLockRequest]()]

// LockAndRead calls txn.Manager.LockAndRead for the gateway in this process. A success counts like a lock request in the metrics
// and the load statistics.
func (s *Service) LockAndRead(ctx context.Context, l storage.KeyLock) (value []byte, ok bool) {
	if s.d.API != kvrpcpb.APIVersion_V1 { // others restrict the keys
		return nil, false
	}
	begin := time.Now()
	if s.d.Coprocessor != nil {
		s.d.Coprocessor.NoteRequest(nil, begin)
	}
	if value, ok = s.d.Txn.LockAndRead(ctx, l); !ok {
		return nil, false
	}
	s.metrics.of(lockCommand).done(begin, true)
	if s.d.Load == nil {
		return value, true
	}
	if sample := s.d.Load.Record(hotspot.Access{Region: l.At.ID, IsWrite: true, Keys: 1, Bytes: len(l.Key)}); sample != nil {
		sample.First = memcmp.AppendBytes(nil, l.Key)
		sample.Last = sample.First
		sample.Keep()
	}
	return value, true
}
