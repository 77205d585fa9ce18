package kvclient

// View is a saved read state of a transaction: the snapshot that it reads and its for_update_ts.
type View struct {
	snap        *Snapshot
	forUpdateTS uint64
	lazy        bool
}

// View returns the transaction's current read state, which SetView restores.
func (t InternalTxn) View() View {
	v := View{snap: t.snap, lazy: t.lazy}
	if t.pess != nil {
		v.forUpdateTS = t.pess.forUpdateTS
	}
	return v
}

// SetView restores a read state, so that a statement continues to read the same data after nested statements have run. These may
// have taken locks with a newer for_update_ts. ReadSnapshot, which ends the statement, passes that timestamp on to Commit.
func (t InternalTxn) SetView(v View) {
	t.snap, t.lazy = v.snap, v.lazy
	if p := t.pess; p != nil {
		p.newestTS = max(p.newestTS, p.forUpdateTS)
		p.forUpdateTS = max(v.forUpdateTS, t.first.ts) // the snapshot may have been deferred
	}
}
