package expr

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/pbkdf2"
	"crypto/sha512"
	"crypto/subtle"
	"strconv"
	"strings"

	"github.com/scree-db/scree/codec/value"
)

// aesMode is a parsed block_encryption_mode, which has the form aes-KEYBITS-MODE.
type aesMode struct {
	keySize int // bytes
	chain   string
}

func parseAESMode(s string) (aesMode, error) {
	parts := strings.Split(strings.ToLower(s), "-")
	if len(parts) == 3 && parts[0] == "aes" {
		size := map[string]int{"128": 16, "192": 24, "256": 32}[parts[1]]
		switch parts[2] {
		case "ecb", "cbc", "cfb1", "cfb8", "cfb128", "ofb":
			if size > 0 {
				return aesMode{size, parts[2]}, nil
			}
		}
	}
	return aesMode{}, value.Errorf(value.CodeWrongArguments, "Incorrect arguments to block_encryption_mode")
}

// aesRow implements AES_ENCRYPT and AES_DECRYPT. The result is NULL if the input cannot be decrypted.
func aesRow(encrypt bool) rowFn {
	name := "aes_decrypt"
	if encrypt {
		name = "aes_encrypt"
	}
	return func(f *frame, i int) error {
		if f.a[0].null(i) || f.a[1].null(i) || f.a[2].null(i) {
			return f.setNull(i)
		}
		mode, err := parseAESMode(string(f.a[0].str(i)))
		if err != nil {
			return err
		}
		key, err := f.aesKey(i, mode.keySize)
		if err != nil {
			return err
		}
		iv, err := f.aesIV(i, mode, name)
		if err != nil || iv == nil && mode.chain != "ecb" {
			f.out.setNull(i)
			return err
		}
		block, err := aes.NewCipher(key)
		if err != nil {
			return err
		}
		out, ok := mode.crypt(block, iv, f.a[1].str(i), encrypt)
		if !ok {
			return f.setNull(i)
		}
		return f.put(i, out)
	}
}

// aesIV returns the initialization vector. It returns nil if the argument is NULL or the mode uses none.
func (f *frame) aesIV(i int, mode aesMode, name string) ([]byte, error) {
	given := len(f.a) > 3
	switch {
	case mode.chain == "ecb":
		if given && !f.a[3].null(i) {
			f.ctx.Warnings.Add(value.Errorf(1618, "<IV> option ignored"))
		}
		return nil, nil
	case !given:
		return nil, value.Errorf(1582, "Incorrect parameter count in the call to native function '%s'", name)
	case f.a[3].null(i):
		return nil, nil
	}
	iv := f.a[3].str(i)
	if len(iv) < aes.BlockSize {
		return nil, value.Errorf(1882,
			"The initialization vector supplied to %s is too short. Must be at least %d bytes long", name, aes.BlockSize)
	}
	return iv[:aes.BlockSize], nil
}

// aesKey returns a key of size bytes. It uses the key derivation function if one is given, and otherwise XOR-folds the key
// argument.
func (f *frame) aesKey(i, size int) ([]byte, error) {
	text := f.a[2].str(i)
	if len(f.a) > 4 && !f.a[4].null(i) {
		return f.deriveKey(i, text, size)
	}
	key := make([]byte, size)
	for k, c := range text {
		key[k%size] ^= c
	}
	return key, nil
}

// deriveKey derives a key by HKDF (options: salt, info) or PBKDF2 (options: salt, iteration count), both with SHA-512.
func (f *frame) deriveKey(i int, text []byte, size int) ([]byte, error) {
	var options [2][]byte
	for k := range options {
		if len(f.a) > 5+k && !f.a[5+k].null(i) {
			options[k] = f.a[5+k].str(i)
		}
	}
	switch string(f.a[4].str(i)) {
	case "hkdf":
		return hkdf.Key(sha512.New, text, options[0], string(options[1]), size)
	case "pbkdf2_hmac":
		rounds := 1000
		if options[1] != nil {
			var err error
			if rounds, err = strconv.Atoi(string(options[1])); err != nil || rounds < 1000 || rounds > 65535 {
				return nil, value.Errorf(value.CodeWrongArguments, "KDF iterations value is not valid. Please use value >= 1000 and <= 65535")
			}
		}
		return pbkdf2.Key(sha512.New, string(text), options[0], rounds, size)
	}
	return nil, value.Errorf(value.CodeWrongArguments, "KDF method name is not valid. Please use hkdf or pbkdf2_hmac method name")
}

// crypt encrypts or decrypts text. ok is false if a ciphertext has an invalid length or padding.
func (m aesMode) crypt(block cipher.Block, iv, text []byte, encrypt bool) (_ []byte, ok bool) {
	switch m.chain {
	case "cfb1":
		return cfbBits(block, iv, text, encrypt), true
	case "cfb8":
		return m.feedback(block, iv, text, 1, encrypt), true
	case "cfb128", "ofb":
		return m.feedback(block, iv, text, aes.BlockSize, encrypt), true
	}
	if encrypt {
		pad := aes.BlockSize - len(text)%aes.BlockSize
		text = append(bytes.Clone(text), bytes.Repeat([]byte{byte(pad)}, pad)...)
	}
	if len(text) == 0 || len(text)%aes.BlockSize != 0 {
		return nil, false
	}
	out := make([]byte, len(text))
	switch {
	case m.chain == "cbc" && encrypt:
		cipher.NewCBCEncrypter(block, iv).CryptBlocks(out, text)
	case m.chain == "cbc":
		cipher.NewCBCDecrypter(block, iv).CryptBlocks(out, text)
	default:
		for at := 0; at < len(text); at += aes.BlockSize {
			if encrypt {
				block.Encrypt(out[at:], text[at:])
			} else {
				block.Decrypt(out[at:], text[at:])
			}
		}
	}
	if encrypt {
		return out, true
	}
	return unpad(out)
}

// unpad removes PKCS #7 padding.
func unpad(s []byte) (_ []byte, ok bool) {
	pad := int(s[len(s)-1])
	if pad == 0 || pad > aes.BlockSize || bytes.Count(s[len(s)-pad:], []byte{byte(pad)}) != pad {
		return nil, false
	}
	return s[:len(s)-pad], true
}

// feedback implements the cipher feedback (CFB) and output feedback (OFB) modes with segments of step bytes: one byte or one block.
// CFB shifts the ciphertext into the register, and OFB the key stream.
func (m aesMode) feedback(block cipher.Block, iv, text []byte, step int, encrypt bool) []byte {
	register, pad := bytes.Clone(iv), make([]byte, aes.BlockSize)
	out := make([]byte, len(text))
	for at := 0; at < len(text); at += step {
		block.Encrypt(pad, register)
		subtle.XORBytes(out[at:], text[at:], pad[:step])
		fed := text[at:]
		if m.chain == "ofb" {
			fed = pad
		} else if encrypt {
			fed = out[at:]
		}
		kept := copy(register, register[step:])
		copy(register[kept:], fed)
	}
	return out
}

// cfbBits implements cipher feedback mode with 1-bit segments (CFB1).
func cfbBits(block cipher.Block, iv, text []byte, encrypt bool) []byte {
	register, pad := bytes.Clone(iv), make([]byte, aes.BlockSize)
	out := make([]byte, len(text))
	for at := range len(text) * 8 {
		shift := 7 - at%8
		block.Encrypt(pad, register)
		in := text[at/8] >> shift & 1
		bit := in ^ pad[0]>>7
		out[at/8] |= bit << shift
		if !encrypt {
			bit = in
		}
		for k := len(register) - 1; k >= 0; k-- {
			register[k], bit = register[k]<<1|bit, register[k]>>7
		}
	}
	return out
}
