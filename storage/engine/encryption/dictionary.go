package encryption

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// DictionaryName is the name of the key dictionary, the file in a data directory that holds the data keys. TiKV uses the same name.
const DictionaryName = "key.dict"

// dictionary is the on-disk form of the key dictionary.
type dictionary struct {
	Format int `json:"format"`
	// MasterKey is the ID of the master key that Keys is encrypted with.
	MasterKey string `json:"master_key"`
	Keys      []byte `json:"keys"`
}

const dictionaryFormat = 1

// keyRecord is a data key in the dictionary. The records are ordered oldest first. New files use the last one, unless the method is
// MethodPlaintext.
type keyRecord struct {
	ID      string    `json:"id"`
	Method  Method    `json:"method"`
	Secret  []byte    `json:"secret"`
	Created time.Time `json:"created"`
}

var dictionaryAAD = []byte("scree key dictionary")

// seal returns the contents of a dictionary file with the encrypted data keys.
func (k *MasterKey) seal(keys []*dataKey) ([]byte, error) {
	records := make([]keyRecord, len(keys))
	for i, key := range keys {
		records[i] = keyRecord{ID: key.id.String(), Method: key.method, Secret: key.secret, Created: key.created}
	}
	plain, err := json.Marshal(records)
	if err != nil {
		return nil, err
	}
	aead, err := newAEAD(k.secret)
	if err != nil {
		return nil, err
	}
	sealed := aead.Seal(nil, nil, plain, dictionaryAAD)
	text, err := json.Marshal(dictionary{Format: dictionaryFormat, MasterKey: k.ID(), Keys: sealed})
	return append(text, '\n'), err
}

var errDictionary = errors.New("the dictionary of data keys is damaged")

// readDictionary parses the file without decrypting the keys.
func readDictionary(text []byte) (d dictionary, err error) {
	if err := json.Unmarshal(text, &d); err != nil || d.Format == 0 {
		return d, errDictionary
	}
	if d.Format > dictionaryFormat {
		return d, fmt.Errorf("the dictionary of data keys has format %d of a later release", d.Format)
	}
	return d, nil
}

// open decrypts the data keys.
func (k *MasterKey) open(d dictionary) ([]*dataKey, error) {
	aead, err := newAEAD(k.secret)
	if err != nil {
		return nil, err
	}
	plain, err := aead.Open(nil, nil, d.Keys, dictionaryAAD)
	if err != nil {
		return nil, errDictionary
	}
	var records []keyRecord
	if err := json.Unmarshal(plain, &records); err != nil {
		return nil, errDictionary
	}
	keys := make([]*dataKey, len(records))
	for i, r := range records {
		id, err := hex.DecodeString(r.ID)
		if err != nil || len(id) != 8 || len(r.Secret) != keySizes[r.Method] || len(r.Secret) == 0 {
			return nil, errDictionary
		}
		keys[i] = &dataKey{method: r.Method, secret: r.Secret, created: r.Created}
		for _, b := range id {
			keys[i].id = keys[i].id<<8 | keyID(b)
		}
	}
	return keys, nil
}

// writeFile replaces a file atomically and durably.
func writeFile(fs vfs.FS, name string, text []byte) error {
	tmp := name + ".tmp"
	f, err := fs.Create(tmp, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := fs.Rename(tmp, name); err != nil {
		return err
	}
	return syncDir(fs, fs.PathDir(name))
}

func syncDir(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// readFile returns the contents of a file, or nil if it does not exist.
func readFile(fs vfs.FS, name string) ([]byte, error) {
	f, err := fs.Open(name)
	if isNotExist(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(f)
	return text, errors.Join(err, f.Close())
}
