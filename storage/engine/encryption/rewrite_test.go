package encryption

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func noWait(int) error { return nil }

// A crash may leave both forms of a file. The encrypted one takes precedence, and Rewrite removes the other.
func TestEncryptedFormTakesPrecedence(t *testing.T) {
	disk := vfs.NewMem()
	fs := newKeyring(t, disk, Options{}).FS(disk).(*FS)
	write(t, fs, "f", []byte("new"))
	write(t, disk, "f", []byte("old"))
	got, err := read(t, fs, "f")
	require.NoError(t, err)
	require.Equal(t, "new", string(got))
	stale, err := fs.Stale("f")
	require.NoError(t, err)
	require.True(t, stale)
	require.NoError(t, fs.Rewrite("f", noWait))
	_, err = disk.Stat("f")
	require.True(t, isNotExist(err))
	got, err = read(t, fs, "f")
	require.NoError(t, err)
	require.Equal(t, "new", string(got))
}

// An open file can be rewritten, and the result survives a power failure. A file that is removed during a rewrite stays removed.
func TestRewrite(t *testing.T) {
	master, rng := NewMasterKey(), rand.New(rand.NewPCG(1, 1))
	want := randomBytes(rng, 100_000)
	disk := vfs.NewCrashableMem()
	write(t, disk, "f.sst", want)
	require.NoError(t, syncDir(disk, ""))
	for _, method := range []Method{"aes128-gcm", MethodPlaintext, "aes256-gcm"} {
		fs := newKeyring(t, disk, Options{Master: master, Method: method}).FS(disk).(*FS)
		open, err := fs.Open("f.sst")
		require.NoError(t, err)
		stale, err := fs.Stale("f.sst")
		require.NoError(t, err)
		require.True(t, stale)
		require.NoError(t, fs.Rewrite("f.sst", noWait))
		stale, err = fs.Stale("f.sst")
		require.NoError(t, err)
		require.False(t, stale)
		got, err := io.ReadAll(open)
		require.NoError(t, errors.Join(err, open.Close()))
		require.Equal(t, want, got)

		disk = disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rng})
		fs = newKeyring(t, disk, Options{Master: master, Method: method}).FS(disk).(*FS)
		got, err = read(t, fs, "f.sst")
		require.NoError(t, err)
		require.Equal(t, want, got)

		write(t, fs, "gone", want)
		err = fs.Rewrite("gone", func(int) error { return ignoreMissing(fs.Remove("gone")) })
		require.True(t, isNotExist(err), "%v", err)
		names, err := fs.List("")
		require.NoError(t, err)
		require.NotContains(t, strings.Join(names, " "), "gone")
	}
}

// Later processes can append to a log, with or without encryption, and after a torn tail.
func TestAppend(t *testing.T) {
	master := NewMasterKey()
	disk := vfs.NewMem()
	want := "plain\n"
	write(t, disk, "slow.log", []byte(want))
	for i, method := range []Method{"aes128-gcm", "aes256-gcm", MethodPlaintext, "aes128-gcm"} {
		fs := newKeyring(t, disk, Options{Master: master, Method: method}).FS(disk).(*FS)
		f, _, err := fs.Append("slow.log")
		require.NoError(t, err)
		for j := range 3 {
			line := fmt.Sprintln("line", i, j)
			_, err := f.Write([]byte(line))
			require.NoError(t, err)
			want += line
		}
		require.NoError(t, f.Close())
		got, err := read(t, fs, "slow.log")
		require.NoError(t, err)
		require.Equal(t, want, string(got))
		if method == "aes128-gcm" { // simulate a crash that leaves a partial frame
			torn, err := disk.OpenReadWrite("slow.log"+Suffix, vfs.WriteCategoryUnspecified)
			require.NoError(t, err)
			info, err := torn.Stat()
			require.NoError(t, err)
			_, err = torn.WriteAt([]byte("torn"), info.Size())
			require.NoError(t, errors.Join(err, torn.Close()))
		}
	}

}

// Appending continues after a log rotation tool has truncated the log.
func TestAppendAfterTruncation(t *testing.T) {
	dir := t.TempDir()
	keys, err := Open(Options{Dir: dir, Method: "aes128-gcm", Rotation: time.Hour, Master: NewMasterKey()})
	require.NoError(t, err)
	require.NoError(t, keys.Begin())
	fs, path := keys.FS(nil).(*FS), filepath.Join(dir, "scree.log")
	f, _, err := fs.Append(path)
	require.NoError(t, err)
	for _, line := range []string{"first", "second"} {
		_, err = f.Write([]byte(line))
		require.NoError(t, err)
		got, err := read(t, fs, path)
		require.NoError(t, err)
		require.Equal(t, line, string(got))
		require.NoError(t, os.Truncate(path+Suffix, 0))
	}
	require.NoError(t, f.Close())
}

// FuzzRead parses arbitrary bytes as an encrypted file, a dictionary and a value. It must not panic or return data that was not
// written.
func FuzzRead(f *testing.F) {
	disk, master := vfs.NewMem(), NewMasterKey()
	k := newKeyring(f, disk, Options{Master: master})
	for _, name := range []string{"a.sst", "a.log"} {
		write(f, k.FS(disk), name, make([]byte, 5000), make([]byte, 10))
		text, err := read(f, disk, name+Suffix)
		require.NoError(f, err)
		f.Add(text, 70)
	}
	text, err := read(f, disk, DictionaryName)
	require.NoError(f, err)
	f.Add(text, 3)
	value, err := k.Value("name", []byte("value"))
	require.NoError(f, err)
	f.Add(value, 20)
	f.Fuzz(func(t *testing.T, text []byte, flip int) {
		text = bytes.Clone(text)
		if len(text) > 0 {
			text[uint(flip)%uint(len(text))] ^= 1
		}
		for _, name := range []string{"b.sst", "b.log"} {
			write(t, disk, name+Suffix, text)
			got, err := read(t, k.FS(disk), name)
			if err != nil {
				continue
			}
			for _, b := range got { // only zeros were encrypted
				require.Zero(t, b)
			}
		}
		if d, err := readDictionary(text); err == nil {
			_, err := master.open(d)
			require.True(t, err == nil || errors.Is(err, errDictionary), "%v", err)
		}
		if _, err := k.OpenValue("name", text); err == nil {
			require.False(t, IsValue(text))
		}
	})
}
