package logfile

import (
	"context"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"
)

// A message may be logged repeatBurst times at once, and then once each repeatEvery.
const (
	repeatBurst = 100
	repeatEvery = time.Second
	// kindsMax bounds the kinds of message that are tracked. Further ones count as one kind.
	kindsMax = 1024
	// kindBytes is how much of a message decides its kind.
	kindBytes = 128
)

// limiter limits the rate of repeated messages. Of those beyond the limit, it logs the latest once each repeatEvery, with the
// number of the others. It is safe for concurrent use.
type limiter struct {
	mu    sync.Mutex
	kinds map[messageKind]*repeats
}

// messageKind ignores attributes. It ignores numbers too, because raft, Pebble and gRPC have them in their messages.
type messageKind struct {
	level slog.Level
	text  string
}

// repeats is the state of one kind.
type repeats struct {
	paidAt  time.Time // when the lines so far would all have been due, at one each repeatEvery
	held    int       // records since the last line
	latest  slog.Record
	handler slog.Handler // of latest
}

func kindOf(r slog.Record) messageKind {
	words := strings.Fields(r.Message[:min(len(r.Message), kindBytes)])
	for i, word := range words {
		if strings.ContainsAny(word, "0123456789") || strings.Trim(word, "abcdef") == "" { // raft's are hexadecimal
			words[i] = ""
		}
	}
	return messageKind{r.Level, strings.Join(words, " ")}
}

// admit reports whether h is to write r now. Debug messages are not limited: who asks for them wants all.
func (l *limiter) admit(h slog.Handler, r slog.Record) bool {
	if r.Level < slog.LevelInfo {
		return true
	}
	kind, now := kindOf(r), time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.find(kind, now)
	if k.paidAt.Before(now) {
		k.paidAt = now
	}
	if k.held == 0 && k.paidAt.Sub(now) < repeatBurst*repeatEvery {
		k.paidAt = k.paidAt.Add(repeatEvery)
		return true
	}
	if k.held == 0 {
		time.AfterFunc(repeatEvery, func() {
			l.mu.Lock()
			defer l.mu.Unlock()
			k.release()
		})
	}
	k.held, k.latest, k.handler = k.held+1, r.Clone(), h
	return false
}

func (l *limiter) find(kind messageKind, now time.Time) *repeats {
	if k := l.kinds[kind]; k != nil {
		return k
	}
	if len(l.kinds) >= kindsMax {
		maps.DeleteFunc(l.kinds, func(_ messageKind, k *repeats) bool { return k.held == 0 && k.paidAt.Before(now) })
	}
	if len(l.kinds) >= kindsMax {
		kind.text = ""
	}
	if l.kinds[kind] == nil {
		l.kinds[kind] = new(repeats)
	}
	return l.kinds[kind]
}

// releaseAll writes the records that are held.
func (l *limiter) releaseAll() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, k := range l.kinds {
		k.release()
	}
}

func (k *repeats) release() {
	if k.held == 0 {
		return
	}
	if k.held > 1 {
		k.latest.AddAttrs(slog.Int("similar_lines_omitted", k.held-1))
	}
	_ = k.handler.Handle(context.Background(), k.latest) // a Writer never fails
	*k = repeats{paidAt: k.paidAt.Add(repeatEvery)}
}
