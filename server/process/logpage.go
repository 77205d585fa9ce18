package process

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// The default and the greatest number of bytes that a logPage returns.
const (
	logPageDefault = 8 << 20
	logPageMax     = 64 << 20
)

// logPage serves the end of the process's log, decrypted and without secrets: ?bytes=N. With ?crash=1 it serves the crash output
// that an encrypted directory keeps separately. The slow query log and the audit log contain user data and are not served.
type logPage struct {
	dir     string
	files   insight.Files // nil if the directory is not encrypted
	secrets []string
	log     *slog.Logger
}

// secretMin is the length from which an argument of a master key command counts as a possible secret. Replacing shorter words
// would garble the log.
const secretMin = 8

func newLogPage(c *Config, log *slog.Logger) *logPage {
	p := &logPage{dir: c.DataDir, files: c.Log.files, log: log}
	for _, command := range [][]string{c.Security.Encryption.MasterKey.Command, c.Security.Encryption.PreviousMasterKey.Command} {
		for i, arg := range command {
			if quoted := strconv.Quote(arg); i > 0 && len(arg) >= secretMin {
				p.secrets = append(p.secrets, arg, quoted[1:len(quoted)-1])
			}
		}
	}
	return p
}

// credentials match secrets that libraries may have put into error messages. The secret follows the first group.
var credentials = []*regexp.Regexp{
	regexp.MustCompile(`(?i)((?:password|passwd|secret|token|access[-_]?key|signature|credential)[a-z_-]*=)(?:"[^"\n]*"|[^\s&"]+)`),
	regexp.MustCompile(`(?i)(\bbearer |\bidentified (?:with \S+ )?(?:by|as) )(?:'[^'\n]*'|[^\s"]+)`),
	regexp.MustCompile(`(://[^\s/:@]+:)[^\s/]+(@)`),
}

func (p *logPage) redact(text []byte) []byte {
	for _, secret := range p.secrets {
		text = bytes.ReplaceAll(text, []byte(secret), []byte(redacted))
	}
	for _, pattern := range credentials {
		text = pattern.ReplaceAll(text, []byte("${1}"+redacted+"${2}"))
	}
	return text
}

// ServeHTTP implements http.Handler.
func (p *logPage) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	limit, query := int64(logPageDefault), r.URL.Query()
	if query.Has("bytes") {
		var err error
		if limit, err = strconv.ParseInt(query.Get("bytes"), 10, 64); err != nil || limit < 1 || limit > logPageMax {
			http.Error(w, fmt.Sprintf("invalid bytes %q: want 1 to %d", query.Get("bytes"), logPageMax), http.StatusBadRequest)
			return
		}
	}
	names, files := []string{"scree.log", "scree.log.1"}, p.files
	if query.Has("crash") {
		names, files = []string{"scree-crash.log"}, nil
	}
	var text []byte
	for _, name := range names { // the newest first
		part, isWhole, err := readTail(files, filepath.Join(p.dir, name), limit-int64(len(text)))
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		if text = slices.Concat(part, text); !isWhole {
			break
		}
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	for line := range bytes.Lines(text) {
		if _, err := w.Write(p.redact(line)); err != nil {
			p.log.Debug("write HTTP response", "err", err)
			return
		}
	}
}

// readTail returns the whole lines in the last limit bytes of a file. A missing file is empty.
func readTail(files insight.Files, path string, limit int64) (text []byte, isWhole bool, err error) {
	f, size, err := openForReading(files, path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, true, nil
	}
	if err != nil {
		return nil, false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	skip := max(size-limit, 0)
	if seeker, ok := f.(io.Seeker); ok {
		_, err = seeker.Seek(skip, io.SeekStart)
	} else {
		_, err = io.CopyN(io.Discard, f, skip)
	}
	if err == nil {
		text, err = io.ReadAll(io.LimitReader(f, size-skip))
	}
	if skip > 0 {
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	return text, skip == 0, err
}

func openForReading(files insight.Files, path string) (io.ReadCloser, int64, error) {
	if files != nil {
		return files.Open(path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}
