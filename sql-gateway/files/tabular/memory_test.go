package tabular

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
	"github.com/ulikunitz/xz"
)

var errNoMemory = errors.New("no memory")

// watchedAccount has a limit, and compares its charge with the live heap.
type watchedAccount struct {
	limit, charged, peak int64
	// base is the live heap at the start, and uncharged the most that it has had beyond that and the highest charge.
	base, uncharged int64
	// refuseAt is the number of a call of Grow that is refused whatever the limit is, or 0.
	calls, refuseAt int
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func (a *watchedAccount) Grow(n int64) error {
	if a.calls++; a.charged+n > a.limit || a.calls == a.refuseAt {
		return errNoMemory
	}
	a.charged += n
	a.peak = max(a.peak, a.charged)
	return nil
}

func (a *watchedAccount) Shrink(n int64) {
	if a.base > 0 && a.charged > a.peak/2 { // a reader still has all that it has allocated
		a.uncharged = max(a.uncharged, liveHeap()-a.base-a.peak)
	}
	a.charged -= n
}

func compressedWith(t *testing.T, text string, open func(io.Writer) (io.WriteCloser, error)) string {
	var out bytes.Buffer
	w, err := open(&out)
	require.NoError(t, err)
	_, err = io.WriteString(w, text)
	require.NoError(t, errors.Join(err, w.Close()))
	return out.String()
}

// zstdWithWindow returns a frame that announces a window, as zstd --long does.
func zstdWithWindow(t *testing.T, text string, window int) string {
	return compressedWith(t, text+strings.Repeat("9,z\n", 1<<16), func(out io.Writer) (io.WriteCloser, error) {
		return zstd.NewWriter(out, zstd.WithWindowSize(window), zstd.WithEncoderConcurrency(1))
	})
}

// demandingFiles returns files of every format and compression, each of which needs at least size bytes to be read.
func demandingFiles(t *testing.T, size int) map[string]string {
	long, rows := strings.Repeat("x", size), `[{"v": "`+strings.Repeat("x", size)+`"}]`
	arrowFile, arrowStream := arrowOf(t, rows, field("v", arrow.BinaryTypes.String))
	cellOf := func(inner string) string { return `<row><c t="inlineStr"><is>` + inner + `</is></c></row>` }
	heading := cellOf("<t>name</t>")
	var frame strings.Builder
	for i := range size / 64 {
		fmt.Fprintf(&frame, `"%d":"%048d",`, i, i)
	}
	files := map[string]string{
		"long cell":         "id,text\n1,a\n2," + long + "\n",
		"long lines":        "id,text\n1,a\n" + strings.Repeat("2,"+long[:size/16]+"\n", 16),
		"cell of lines":     "id,text\n1,a\n2,\"" + strings.Repeat(long[:1023]+"\n", size>>10) + "\"\n",
		"many cells":        "a,b\n" + strings.Repeat(",", size) + "\n",
		"long string":       `{"text": "` + long + `"}`,
		"long escapes":      `{"text": "` + strings.Repeat(`abcdef\n`, size/8) + `"}`,
		"many elements":     `{"id": 1, "list": [` + strings.Repeat("1,", size/16) + "1]}\n{}\n",
		"data frame":        `{"a": {` + frame.String() + `"-1": ""}}`,
		"parquet":           parquetOf(t, rows, field("v", arrow.BinaryTypes.String)),
		"arrow file":        arrowFile,
		"arrow stream":      arrowStream,
		"inline string":     sheetOf(t, heading+cellOf("<t>"+long+"</t>")),
		"many tags":         sheetOf(t, heading+cellOf("<t>a</t>"+strings.Repeat("<a/>", size/100))),
		"shared strings":    sheetOf(t, heading+heading, strings.Repeat("<si><t>"+long[:4096]+"</t></si>", size>>12)),
		"zstd window":       zstdWithWindow(t, "id,text\n", size),
		"later zstd window": zstdWithWindow(t, "id,text\n", 1<<15) + zstdWithWindow(t, "", size),
		"xz dictionary": compressedWith(t, "id,text\n1,a\n", func(out io.Writer) (io.WriteCloser, error) {
			return xz.WriterConfig{DictCap: size}.NewWriter(out)
		}),
	}
	for _, name := range []string{"long cell", "long string"} {
		files[name+" in gzip"] = compressedWith(t, files[name], func(out io.Writer) (io.WriteCloser, error) {
			return gzip.NewWriter(out), nil
		})
	}
	files["long cell in zip"] = zipOf(t, "a.csv", files["long cell"])
	return files
}

func importWith(t *testing.T, content string, a *watchedAccount) error {
	f := inMemory(content)
	f.Memory = a
	table, err := Survey(t.Context(), []File{f}, Options{Member: "a.csv"})
	if err == nil {
		err = table.Write(t.Context(), io.Discard, nil)
	}
	require.Zero(t, a.charged, "all is given back")
	return err
}

// Without memory, a file that needs much is refused. With memory, the heap stays near the charge.
func TestAllocatedBytesAreCharged(t *testing.T) {
	const size = 4 << 20
	files := demandingFiles(t, size)
	for name, content := range files {
		t.Run(name, func(t *testing.T) {
			err := importWith(t, content, &watchedAccount{limit: size / 2})
			require.ErrorIs(t, err, errNoMemory)

			ample := &watchedAccount{limit: 1 << 30, base: liveHeap()}
			if err = importWith(t, content, ample); name == "many cells" {
				require.ErrorContains(t, err, "more than 16384 cells")
			} else {
				require.NoError(t, err)
			}
			require.GreaterOrEqual(t, ample.peak, int64(size))
			require.Less(t, ample.uncharged, int64(size), "%d are charged", ample.peak)
		})
	}
	runtime.KeepAlive(files)
}

// A refusal is never taken for a property of the file, at whichever step of its detection it comes.
func TestRefusalsEndTheSurvey(t *testing.T) {
	content := zstdWithWindow(t, "id,text\n1,\"a\\\"b\"\n", 1<<20)
	counted := &watchedAccount{limit: 1 << 30}
	err := importWith(t, content, counted)
	require.NoError(t, err)
	for n := range counted.calls {
		err := importWith(t, content, &watchedAccount{limit: 1 << 30, refuseAt: n + 1})
		require.ErrorIs(t, err, errNoMemory, "call %d", n+1)
	}
}
