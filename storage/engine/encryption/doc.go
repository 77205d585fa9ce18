// Package encryption implements encryption at rest for the files of a data directory. A Keyring holds the keys. Keyring.FS wraps a
// file system so that writes are encrypted and authenticated with AES-GCM, and reads are decrypted. Pebble, columnar replicas and
// spill files use it.
//
// # Names
//
// An encrypted file has the suffix ".enc" on disk, which the wrapping file system hides. As a result, plaintext files from before
// encryption was enabled stay readable, a directory listing shows which files are encrypted, and releases without encryption do not
// mistake ciphertext for data. If a crash leaves both forms of a file, the encrypted one takes precedence.
//
// # Keys
//
// Each file has its own key, derived from a data key and a random salt in its header. Each block or frame has its own random nonce,
// so no nonce state has to survive a crash. The data keys are stored in the key dictionary, a file that is encrypted with the
// master key. The master key is kept outside the directory. A data key is durable before any file uses it.
//
//	header | magic, layout, data key ID, salt, check
//
// # Layouts
//
// Files that are read at random offsets consist of fixed-size blocks, each authenticated together with its offset. Such a file is
// valid only once it is complete and synced. An earlier sync writes a short block, which is rewritten when it grows.
//
//	header | block | block | ... | short block
//
// Logs are appended to and synced continually, and synced data must survive a crash at any moment. So each write appends a frame,
// which is never rewritten. Logs are read sequentially from the start.
//
//	header | frame | frame | ...
//
// A crash may leave a torn tail, which readers treat as the end of the log. Each frame records whether all data before it had been
// synced. This distinguishes corruption from a torn tail: if a frame is unreadable and a later frame shows that it had been synced,
// the read fails.
package encryption
