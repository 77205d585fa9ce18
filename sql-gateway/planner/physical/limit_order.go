package physical

// readInKeyOrder makes the scans below a LIMIT return their rows in key order, unless a sort or an aggregation is in between. Pages
// without an ORDER BY then neither repeat nor lose rows, however fast each region answers.
func readInKeyOrder(p Node) {
	switch p := p.(type) {
	case *Sort, *Aggregate:
	case *Reader:
		below := p.Child
		if l, ok := below.(*Limit); ok {
			below = l.Child
		}
		if passesRows(below) {
			p.Scan.InKeyOrder = true
		}
	default:
		for _, in := range p.Inputs() {
			readInKeyOrder(in)
		}
	}
}
