package expr

// workMeter makes a single call interruptible if its cost is the product of the sizes of its arguments, as that of a search is.
// Other calls are interrupted between rows; see pace.
//
// An algorithm gives up when spend returns false. Its result is then meaningless, so the caller must return the error of takeError.
type workMeter struct {
	ctx   *Context
	spent int
	err   error
}

// meterInterval is the number of steps between two checks whether the query has ended.
const meterInterval = 1 << 20

// spend counts steps, and reports whether the call may continue. A nil meter always allows it.
func (m *workMeter) spend(steps int) bool {
	if m == nil {
		return true
	}
	if m.spent += steps; m.spent >= meterInterval && m.err == nil {
		m.spent, m.err = 0, m.ctx.Ended()
	}
	return m.err == nil
}

// takeError returns the error for which the call gave up, or nil, and resets the meter for the next call.
func (m *workMeter) takeError() (err error) {
	if m != nil {
		err, m.err = m.err, nil
	}
	return err
}
