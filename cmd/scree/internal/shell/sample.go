package shell

import (
	"bytes"
	"errors"
	"strings"
)

const (
	// sampleBytes is how much of a dump is searched for the signs of its dialect.
	sampleBytes = 256 << 10
	// tailBytes is how much of its end is searched for dumpTrailer.
	tailBytes = 4 << 10
	// dumpTrailer begins the last line of mysqldump and mariadb-dump, unless they omit their header too.
	dumpTrailer = "-- Dump completed"
)

// textSample is an io.Writer that keeps the first sampleBytes, and the last tailBytes.
type textSample struct {
	strings.Builder
	tail []byte
}

// Write implements io.Writer.
func (s *textSample) Write(p []byte) (int, error) {
	s.Builder.Write(p[:min(len(p), sampleBytes-s.Len())])
	s.tail = append(s.tail, p[max(len(p)-tailBytes, 0):]...)
	s.tail = s.tail[max(len(s.tail)-tailBytes, 0):]
	return len(p), nil
}

// checkEnd reports whether a file has the header of mysqldump without its trailer. That may be an excerpt, unless it also ends
// within a statement, which is an error.
func (s *textSample) checkEnd() (incomplete bool, err error) {
	header := "\n" + s.String()[:min(s.Len(), headerBytes)]
	isDump := strings.Contains(header, "\n-- MySQL dump ") || strings.Contains(header, "\n-- MariaDB dump ")
	if !isDump || bytes.Contains(s.tail, []byte(dumpTrailer)) {
		return false, nil
	}
	tail := bytes.TrimSpace(s.tail)
	if line := tail[bytes.LastIndexByte(tail, '\n')+1:]; !bytes.HasSuffix(line, []byte(";")) && !bytes.HasPrefix(line, []byte("--")) {
		return true, errors.New("the dump is truncated: it ends within a statement")
	}
	return true, nil
}
