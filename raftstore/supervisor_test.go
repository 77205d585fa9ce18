package raftstore

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAwaitFailure(t *testing.T) {
	stopped := &Store{sup: newSupervisor(1, nil, slog.New(slog.DiscardHandler))}
	go stopped.sup.halt()
	require.NoError(t, stopped.AwaitFailure(t.Context()))

	failed, cause := &Store{sup: newSupervisor(1, nil, slog.New(slog.DiscardHandler))}, errors.New("entry 6 follows 0")
	go failed.sup.fail(cause)
	require.ErrorIs(t, failed.AwaitFailure(t.Context()), cause)
}
