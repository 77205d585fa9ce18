package executor

// decorator is embedded by operators that wrap another one without changing its rows. It forwards the optional interfaces, so that
// a decorated plan takes the same paths as a plain one.
type decorator struct{ Operator }

func (d decorator) AllowEncoded()                { AllowEncoded(d.Operator) }
func (d decorator) AcceptMorsels()               { AcceptMorsels(d.Operator) }
func (d decorator) Narrow(col int, keys *KeySet) { Narrow(d.Operator, col, keys) }
func (d decorator) Top(col int, top *TopRows)    { TellTop(d.Operator, col, top) }
func (d decorator) Lasting() bool                { return IsLasting(d.Operator) }
func (d decorator) decorated() Operator          { return d.Operator }

// undecorated returns op without its decorators.
func undecorated(op Operator) Operator {
	for {
		d, ok := op.(interface{ decorated() Operator })
		if !ok {
			return op
		}
		op = d.decorated()
	}
}
