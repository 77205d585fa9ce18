package expr

import (
	"crypto/aes"
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/require"
)

// The test vectors are those of NIST SP 800-38A, appendix F, for 128-bit keys.
func TestAESModesMatchNISTVectors(t *testing.T) {
	bytes := func(s string) []byte {
		b, err := hex.DecodeString(s)
		require.NoError(t, err)
		return b
	}
	block, err := aes.NewCipher(bytes("2b7e151628aed2a6abf7158809cf4f3c"))
	require.NoError(t, err)
	iv := bytes("000102030405060708090a0b0c0d0e0f")
	for chain, texts := range map[string][2]string{
		"ecb":  {"6bc1bee22e409f96e93d7e117393172a", "3ad77bb40d7a3660a89ecaf32466ef97"},
		"cbc":  {"6bc1bee22e409f96e93d7e117393172a", "7649abac8119b246cee98e9b12e9197d"},
		"cfb1": {"6bc1", "68b3"},
		"cfb8": {"6bc1bee22e409f96e93d7e117393172aae2d", "3b79424c9c0dd436bace9e0ed4586a4f32b9"},
		"cfb128": {
			"6bc1bee22e409f96e93d7e117393172aae2d8a571e03ac9c9eb76fac45af8e51",
			"3b3fd92eb72dad20333449f8e83cfb4ac8a64537a0b3a93fcde3cdad9f1ce58b",
		},
		"ofb": {
			"6bc1bee22e409f96e93d7e117393172aae2d8a571e03ac9c9eb76fac45af8e51",
			"3b3fd92eb72dad20333449f8e83cfb4a7789508d16918f03f53c52dac54ed825",
		},
	} {
		m := aesMode{16, chain}
		plain, cipher := bytes(texts[0]), bytes(texts[1])
		got, ok := m.crypt(block, iv, plain, true)
		require.True(t, ok)
		require.Equal(t, cipher, got[:len(cipher)], chain) // a block of padding may follow
		back, ok := m.crypt(block, iv, got, false)
		require.True(t, ok)
		require.Equal(t, plain, back, chain)
	}
	_, ok := aesMode{16, "cbc"}.crypt(block, iv, iv, false)
	require.False(t, ok, "no padding")
	_, ok = aesMode{16, "ecb"}.crypt(block, nil, nil, false)
	require.False(t, ok)
}
