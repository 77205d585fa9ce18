package monitor

import (
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// unconfirmedPolls is for how many polls no majority of clocks must agree. That is normal for a moment while a cluster starts.
const unconfirmedPolls = 10

// clockWatch records that this machine's clock is wrong, or may be.
type clockWatch struct {
	*Monitor
	outlier, unconfirmed condition
	polls                int // consecutive ones in the state Unconfirmed
}

func (w *clockWatch) poll() {
	clock := w.Cluster.Clock()
	problem := "" // has the offset, which the end of the fault lacks
	if err := clock.Check(); err != nil {
		problem = ": " + err.Error()
	}
	w.outlier.set(w.History, history.Fault, problem != "",
		"The process has a wrong clock%s.", "The process has a right clock again%s.", problem)
	if w.polls++; clock.State() != clusterclock.Unconfirmed {
		w.polls = 0
	}
	w.unconfirmed.set(w.History, history.Fault, w.polls >= unconfirmedPolls,
		"The process finds no majority of clocks that agree.", "The process finds a majority of clocks that agree again.")
}
