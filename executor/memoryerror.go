package executor

import (
	"errors"
	"strings"

	"github.com/scree-db/scree/codec/value"
)

// A store's error reaches the gateway as a code and a message, so the message identifies the kind of refusal.
const (
	sharedLimit = "for all queries together"
	storeBusy   = ", of which other transactions hold a part in the store"
	beforeRows  = ", before the first row of a request"
	valuesLimit = "memory-limit leaves for large values"
	cancelled   = "Your query has been cancelled due to exceeding the allowed memory limit "
)

func (m *Memory) exceeded() error {
	if m.within == nil && m.active.Load() > 0 {
		return value.Errorf(value.CodeMemoryQuota,
			"Your query has been cancelled due to exceeding the allowed memory limit for all queries together: %d bytes", m.limit.Load())
	}
	return value.Errorf(value.CodeMemoryQuota,
		"Your query has been cancelled due to exceeding the allowed memory limit for a single SQL query: %d bytes", m.limit.Load())
}

// exceededAlone is the error of a query that needs more than m, the memory of the process.
func (m *Memory) exceededAlone() error {
	return value.Errorf(value.CodeMemoryQuota, "Your query has been cancelled due to exceeding the allowed memory limit "+
		"for a single SQL query: it needs more than the %d bytes of query-memory-limit", m.limit.Load())
}

// IsMemoryContention reports whether err refuses memory that the query might get if other queries released theirs.
func IsMemoryContention(err error) bool { return isRefusal(err, sharedLimit) }

// IsValueRefusal reports whether err is such a refusal by Values.Grow.
func IsValueRefusal(err error) bool { return isRefusal(err, valuesLimit) }

// BeforeRows returns the refusal e with the addition that the request has sent no rows, and so can be repeated.
func BeforeRows(e *value.Error) *value.Error {
	return &value.Error{Code: e.Code, Message: e.Message + beforeRows}
}

// IsBeforeRows reports whether err was made by BeforeRows.
func IsBeforeRows(err error) bool { return isRefusal(err, beforeRows) }

// StoreBusy returns the refusal e with the addition that other transactions hold the store's memory.
func StoreBusy(e *value.Error) *value.Error {
	return &value.Error{Code: e.Code, Message: e.Message + storeBusy}
}

// IsStoreBusy reports whether err was made by StoreBusy.
func IsStoreBusy(err error) bool { return isRefusal(err, storeBusy) }

func isRefusal(err error, kind string) bool {
	var e *value.Error
	return errors.As(err, &e) && e.Code == value.CodeMemoryQuota && strings.Contains(e.Message, kind)
}
