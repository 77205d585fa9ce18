package pd

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/engine/encryption"
)

// Regions are encrypted in the underlying state, including those stored before encryption was enabled. They return to plaintext
// when it is disabled.
func TestEncryptedState(t *testing.T) {
	disk, master := vfs.NewMem(), encryption.NewMasterKey()
	open := func(m encryption.Method) *encryption.Keyring {
		k, err := encryption.Open(encryption.Options{FS: disk, Method: m, Rotation: time.Hour, Master: master})
		require.NoError(t, err)
		require.NoError(t, k.Begin())
		return k
	}
	underlying := NewMemoryState()
	const regions = saveMax + 7
	for i := range regions {
		require.NoError(t, underlying.Save(t.Context(), Pair{fmt.Sprint(keyRegions, i), fmt.Appendf(nil, "secret %d", i)}))
	}
	require.NoError(t, underlying.Save(t.Context(), Pair{keyIDs, []byte("7")}, Pair{keyClusterID, []byte("8")}))
	countPlaintext := func() (n int) {
		pairs, err := underlying.Load(t.Context(), keyRoot)
		require.NoError(t, err)
		for _, p := range pairs {
			if bytes.Contains(p.Value, []byte("secret")) {
				n++
			}
		}
		return n
	}
	for _, method := range []encryption.Method{"aes256-gcm", encryption.MethodPlaintext, "aes128-gcm"} {
		s, err := newEncryptedState(t.Context(), underlying, open(method))
		require.NoError(t, err)
		require.NoError(t, s.Save(t.Context(), Pair{keyRegions + "0", []byte("secret 0")}))
		if method == encryption.MethodPlaintext {
			require.Equal(t, regions, countPlaintext())
			_, err := loadInt(t.Context(), underlying, keyClusterID)
			require.NoError(t, err)
		} else {
			_, err := loadInt(t.Context(), underlying, keyClusterID) // as a release without encryption support would
			require.ErrorContains(t, err, "a release with encryption at rest")
			require.Zero(t, countPlaintext())
		}
		pairs, err := s.Load(t.Context(), keyRegions)
		require.NoError(t, err)
		require.Len(t, pairs, regions)
		for _, p := range pairs {
			require.Equal(t, "secret "+p.Key[len(keyRegions):], string(p.Value))
		}
		ids, err := loadInt(t.Context(), s, keyIDs)
		require.NoError(t, err)
		require.EqualValues(t, 7, ids)
		id, err := loadInt(t.Context(), s, keyClusterID)
		require.NoError(t, err)
		require.EqualValues(t, 8, id)
	}
}

// Each placement driver has its own keys. A new leader deletes the records that another one encrypted.
func TestUndecryptableRegionsAreDeleted(t *testing.T) {
	open := func() *encryption.Keyring {
		k, err := encryption.Open(encryption.Options{
			FS: vfs.NewMem(), Method: "aes256-gcm", Rotation: time.Hour, Master: encryption.NewMasterKey(),
		})
		require.NoError(t, err)
		require.NoError(t, k.Begin())
		return k
	}
	underlying := NewMemoryState()
	first, err := newEncryptedState(t.Context(), underlying, open())
	require.NoError(t, err)
	require.NoError(t, first.Save(t.Context(), Pair{keyRegions + "1", []byte("secret")}, Pair{keyIDs, []byte("7")}))
	second, err := newEncryptedState(t.Context(), underlying, open())
	require.NoError(t, err)
	left, err := second.Load(t.Context(), keyRoot)
	require.NoError(t, err)
	require.Equal(t, []Pair{{keyIDs, []byte("7")}}, left)
}
