package clientsuite

import (
	"reflect"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	tikverr "github.com/tikv/client-go/v2/error"
)

// text returns a value that was read. Earlier clients return bytes, and later ones a struct with the bytes in its field Value.
func text(value any) string {
	v := reflect.ValueOf(value)
	if v.Kind() == reflect.Struct {
		v = v.FieldByName("Value")
	}
	return string(v.Bytes())
}

// commitTSUnderLock: a read returns the commit timestamp of a secondary key that is committed and still locked.
func (s *suite) commitTSUnderLock(t *testing.T) {
	for name, read := range s.CommitTS {
		keys := []string{"commit ts/" + name + "/a", "commit ts/" + name + "/b"}
		s.cut(t, keys[1])
		s.die(t, beforeSecondaries, commitModes["two phases"], keys, "1", true)
		secondary, err := read(ctx, s.begin(t), []byte(keys[1]))
		require.NoError(t, err, name)
		primary, err := read(ctx, s.begin(t), []byte(keys[0]))
		require.NoError(t, err, name)
		require.NotZero(t, primary, name)
		require.Equal(t, primary, secondary, name)
	}
}

// deleteRangeBesideEdits: a large value, which is stored as a delta, stays readable while it is edited and its range is deleted.
func (s *suite) deleteRangeBesideEdits(t *testing.T) {
	k, blob := []byte("edit/k"), strings.Repeat("0123456789", 2<<10)
	for i := range 200 {
		s.put(t, string(k), blob)
		txn := s.begin(t)
		txn.SetEnable1PC(i%3 > 0)
		require.NoError(t, txn.Set(k, key("%d%s", i, blob)))
		var deleting sync.WaitGroup
		deleting.Go(func() {
			_, err := s.txn.DeleteRange(ctx, []byte("edit/"), []byte("edit0"), 1)
			assert.NoError(t, err)
		})
		_ = txn.Commit(ctx) // fails if its lock is deleted
		deleting.Wait()
		if _, err := s.begin(t).Get(ctx, k); !tikverr.IsErrNotFound(err) {
			require.NoError(t, err)
		}
	}
}
