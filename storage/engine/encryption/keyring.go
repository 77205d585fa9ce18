package encryption

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Options configures the encryption of a data directory.
type Options struct {
	FS  vfs.FS // nil means the operating system's file system
	Dir string
	// Method is the encryption method of new files.
	Method Method
	// Rotation is the age at which new files switch to a new data key.
	Rotation time.Duration
	// Master encrypts the key dictionary. Previous, if not nil, is the master key that it replaces.
	Master, Previous *MasterKey
	Now              func() time.Time // nil means time.Now
}

// Keyring holds the data keys of a data directory. It is safe for concurrent use once Begin has returned: mu guards the fields
// below it. Keys are only added, and a key is in the dictionary on disk before it becomes current.
type Keyring struct {
	o Options

	mu     sync.RWMutex
	master *MasterKey // the key that the dictionary on disk is encrypted with
	keys   []*dataKey // in dictionary order
	// current is the data key of new files, or nil if they are plaintext.
	current *dataKey
	stored  bool // the dictionary file exists
}

// ErrMasterKey means that the master key is missing or is not the directory's.
var ErrMasterKey = errors.New("wrong master key")

// Open reads the keys of a directory. It writes nothing; Begin does. It returns a nil Keyring if the directory has no key
// dictionary and the method is MethodPlaintext.
func Open(o Options) (*Keyring, error) {
	if o.FS == nil {
		o.FS = vfs.Default
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if err := o.Method.Check(); err != nil {
		return nil, err
	}
	k := &Keyring{o: o, master: o.Master}
	text, err := readFile(o.FS, k.path())
	switch {
	case err != nil:
		return nil, fmt.Errorf("data keys: %w", err)
	case text == nil && o.Method == MethodPlaintext:
		return nil, nil
	case text == nil && o.Master == nil:
		return nil, fmt.Errorf("%w: method %s requires a master key", ErrMasterKey, o.Method)
	case text == nil:
		return k, k.checkNoEncryptedFiles()
	}
	if err := k.load(text); err != nil {
		return nil, fmt.Errorf("data directory %s is encrypted: %w", o.Dir, err)
	}
	return k, nil
}

func (k *Keyring) path() string { return k.o.FS.PathJoin(k.o.Dir, DictionaryName) }

// load decrypts the dictionary with the current or the previous master key.
func (k *Keyring) load(text []byte) error {
	d, err := readDictionary(text)
	if err != nil {
		return fmt.Errorf("%s: %w", k.path(), err)
	}
	for _, master := range []*MasterKey{k.o.Master, k.o.Previous} {
		if master != nil && master.ID() == d.MasterKey {
			k.master, k.stored = master, true
			if k.keys, err = master.open(d); err != nil {
				return fmt.Errorf("%s: %w", k.path(), err)
			}
			return nil
		}
	}
	if k.o.Master == nil {
		return fmt.Errorf("%w: none is configured, but the directory requires key id %s", ErrMasterKey, d.MasterKey)
	}
	return fmt.Errorf("%w: the configured key has id %s, but the directory requires key id %s",
		ErrMasterKey, k.o.Master.ID(), d.MasterKey)
}

// checkNoEncryptedFiles rejects a directory that has encrypted files but no dictionary: new keys could not decrypt them.
func (k *Keyring) checkNoEncryptedFiles() error {
	u, err := Survey(k.o.FS, k.o.Dir)
	if err != nil {
		return err
	}
	if u.Encrypted.Files > 0 {
		return fmt.Errorf("%s is missing: %d files in %s are encrypted with its keys", k.path(), u.Encrypted.Files, k.o.Dir)
	}
	return nil
}

// Begin prepares the keys for new files. The caller must hold the directory's lock. Begin does not rotate an old data key, because
// startup must succeed on a full disk.
func (k *Keyring) Begin() error {
	if k == nil {
		return nil
	}
	text, err := readFile(k.o.FS, k.path())
	if err != nil {
		return fmt.Errorf("data keys: %w", err)
	}
	if text != nil { // the previous holder of the lock may have changed the keys since Open
		if err := k.load(text); err != nil {
			return err
		}
	}
	return k.renew(k.o.Master, false)
}

// Renew rotates the data key if it is too old, and re-encrypts the dictionary if the master key has changed. Files can be read and
// written meanwhile. A nil master keeps the current master key.
func (k *Keyring) Renew(master *MasterKey) error { return k.renew(master, true) }

func (k *Keyring) renew(master *MasterKey, rotate bool) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if master == nil {
		master = k.master
	}
	keys, now := k.keys, k.o.Now()
	if k.o.Method != MethodPlaintext && k.needsKey(now, rotate) {
		keys = append(keys[:len(keys):len(keys)], newDataKey(k.o.Method, now))
	}
	if !k.stored || len(keys) > len(k.keys) || !master.equal(k.master) {
		text, err := master.seal(keys)
		if err == nil {
			err = writeFile(k.o.FS, k.path(), text)
		}
		if err != nil {
			return fmt.Errorf("write the data keys: %w", err)
		}
	}
	k.master, k.keys, k.stored = master, keys, true
	if k.o.Method != MethodPlaintext {
		k.current = keys[len(keys)-1]
	}
	return nil
}

// needsKey reports whether new files need a new data key: there is none, the method has changed, or rotate is set and the last key
// is too old. A key from the future by more than the rotation period also counts as old, in case the clock was set back.
func (k *Keyring) needsKey(now time.Time, rotate bool) bool {
	if len(k.keys) == 0 {
		return true
	}
	last := k.keys[len(k.keys)-1]
	age := now.Sub(last.created)
	return last.method != k.o.Method || rotate && (age >= k.o.Rotation || age < -k.o.Rotation)
}

func (k *Keyring) currentKey() *dataKey {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.current
}

// key returns the data key with the given ID. file is for the error message.
func (k *Keyring) key(id keyID, file string) (*dataKey, error) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	for i := len(k.keys) - 1; i >= 0; i-- {
		if k.keys[i].id == id {
			return k.keys[i], nil
		}
	}
	return nil, fmt.Errorf("encrypted file %s: %s has no data key %s: %w", file, k.path(), id, &DamagedError{File: file})
}

// Status describes the keys.
type Status struct {
	Method    Method `json:"method"`
	MasterKey string `json:"master_key"` // key ID
	DataKey   string `json:"data_key"`   // ID of the key of new files; empty if they are plaintext
	DataKeys  int    `json:"data_keys"`
}

// Status returns the state of the keys.
func (k *Keyring) Status() Status {
	if k == nil {
		return Status{Method: MethodPlaintext}
	}
	k.mu.RLock()
	defer k.mu.RUnlock()
	s := Status{Method: k.o.Method, MasterKey: k.master.ID(), DataKeys: len(k.keys)}
	if k.current != nil {
		s.DataKey = k.current.id.String()
	}
	return s
}
