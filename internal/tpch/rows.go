package tpch

import "time"

// The functions here make the rows of one table each, by the rules of the TPC-H specification, clause 4.2.3. The first number of a
// stream is its seed, the second is how many numbers a row takes of it.

// comment appends a piece of the text, of average length avg.
func (g *Generator) comment(out *lineWriter, s *stream, avg int64) {
	out.buf = append(append(out.buf, g.piece(s, avg)...), '|')
}

func (g *Generator) piece(s *stream, avg int64) []byte {
	shortest, longest := avg*4/10, avg*16/10
	at := s.between(0, textBytes-longest)
	return g.text[at : at+s.between(shortest, longest)]
}

func (g *Generator) nations(out *lineWriter) func(int64) {
	comments := newStream(606179079, 2)
	region := int64(0)
	return func(i int64) {
		n := nationList[i-1]
		region += int64(n.Weight)
		out.int(i - 1)
		out.text(n.Text)
		out.int(region)
		g.comment(out, &comments, 72)
		out.end()
		comments.nextRow()
	}
}

func (g *Generator) regions(out *lineWriter) func(int64) {
	comments := newStream(1500869201, 2)
	names := wordsOf("regions")
	return func(i int64) {
		out.int(i - 1)
		out.text(names[i-1])
		g.comment(out, &comments, 72)
		out.end()
		comments.nextRow()
	}
}

// contact are the columns that suppliers and customers share.
type contact struct{ address, nation, phone, balance stream }

func (c *contact) append(out *lineWriter) {
	appendAddress(out, &c.address)
	nation := c.nation.between(0, int64(len(nationList)-1))
	out.int(nation)
	for _, part := range []int64{10 + nation, c.phone.between(100, 999), c.phone.between(100, 999), c.phone.between(1000, 9999)} {
		out.int(part)
		out.buf[len(out.buf)-1] = '-'
	}
	out.buf[len(out.buf)-1] = '|'
	out.money(c.balance.between(-99999, 999999))
	c.address.nextRow()
	c.nation.nextRow()
	c.phone.nextRow()
	c.balance.nextRow()
}

// appendAddress writes 10 to 40 characters, five from each number. The numbers are negative, as the benchmark's own program has a
// sum overflow here.
func appendAddress(out *lineWriter, s *stream) {
	const letters = "0123456789abcdefghijklmnopqrstuvwxyz ABCDEFGHIJKLMNOPQRSTUVWXYZ,"
	var bits int64
	for i := range s.between(10, 40) {
		if i%5 == 0 {
			bits = int64(float64(s.next()) / modulus * -(1 << 31))
		}
		out.buf = append(out.buf, letters[bits&63])
		bits >>= 6
	}
	out.buf = append(out.buf, '|')
}

func (g *Generator) suppliers(out *lineWriter) func(int64) {
	who := contact{newStream(706178559, 9), newStream(110356601, 1), newStream(884434366, 3), newStream(962338209, 1)}
	comments, kinds := newStream(1341315363, 2), newStream(753643799, 1)
	gaps, chances, places := newStream(263032577, 1), newStream(202794285, 1), newStream(715851524, 1)
	return func(i int64) {
		out.int(i)
		out.padded("Supplier#", i, 9)
		who.append(out)
		begin := len(out.buf)
		g.comment(out, &comments, 63)
		comments.nextRow()
		comment := out.buf[begin : len(out.buf)-1]
		// Some comments name a customer who complains or recommends.
		const customer, verdict = "Customer ", len("Complaints")
		room := int64(len(comment) - len(customer) - verdict)
		gap := gaps.between(0, room)
		place := places.between(0, room-gap)
		complains := kinds.between(0, 100) < 50
		if chances.between(1, 10000) <= 10 {
			copy(comment[place:], customer)
			said := "Recommends"
			if complains {
				said = "Complaints"
			}
			copy(comment[place+int64(len(customer))+gap:], said)
		}
		out.end()
	}
}

func (g *Generator) customers(out *lineWriter) func(int64) {
	who := contact{newStream(881155353, 9), newStream(1489529863, 1), newStream(1521138112, 3), newStream(298370230, 1)}
	segments, comments := newStream(1140279430, 1), newStream(1335826707, 2)
	markets := wordsOf("msegmnt")
	return func(i int64) {
		out.int(i)
		out.padded("Customer#", i, 9)
		who.append(out)
		out.text(markets.pick(&segments))
		g.comment(out, &comments, 73)
		out.end()
		comments.nextRow()
	}
}

func (g *Generator) parts(out, supplied *lineWriter) func(int64) {
	names, makers, brands, kinds := newStream(709314158, 92), newStream(1, 1), newStream(46831694, 1), newStream(1841581359, 1)
	sizes, boxes, comments := newStream(1193163244, 1), newStream(727633698, 1), newStream(804159733, 2)
	quantities, costs, remarks := newStream(1671059989, 4), newStream(1051288424, 4), newStream(1961692154, 8)
	colors, types, containers := wordsOf("colors"), wordsOf("p_types"), wordsOf("p_cntr")
	order := make(words, len(colors))
	return func(i int64) {
		out.int(i)
		copy(order, colors)
		appendColors(out, order, &names)
		maker := makers.between(1, 5)
		out.padded("Manufacturer#", maker, 1)
		out.padded("Brand#", maker*10+brands.between(1, 5), 2)
		out.text(types.pick(&kinds))
		out.int(sizes.between(1, 50))
		out.text(containers.pick(&boxes))
		out.money(retailPrice(i))
		g.comment(out, &comments, 14)
		out.end()
		for n := range int64(suppliersPerPart) {
			supplied.int(i)
			supplied.int(g.scale.supplierOf(i, n))
			supplied.int(quantities.between(1, 9999))
			supplied.money(costs.between(100, 100000))
			g.comment(supplied, &remarks, 124)
			supplied.end()
		}
		for _, s := range []*stream{&names, &comments, &quantities, &costs, &remarks} {
			s.nextRow()
		}
	}
}

// appendColors writes the five colors of a part's name, no two of them the same. It changes the order of colors.
func appendColors(out *lineWriter, colors words, s *stream) {
	for i := range int64(5) {
		other := s.between(i, int64(len(colors)-1))
		colors[i], colors[other] = colors[other], colors[i]
		out.text(colors[i])
		out.buf[len(out.buf)-1] = ' '
	}
	out.buf[len(out.buf)-1] = '|'
}

// retailPrice is a part's price in cents.
func retailPrice(part int64) int64 { return 90000 + part/10%20001 + part%1000*100 }

const suppliersPerPart = 4

// supplierOf is the i-th supplier of a part.
func (s Scale) supplierOf(part, i int64) int64 {
	n := s.Rows("supplier")
	return (part+i*(n/suppliersPerPart+(part-1)/n))%n + 1
}

// fold maps a key into 1..n, as it is where it fits.
func fold(key, n int64) int64 { return (key-1)%n + 1 }

// days are the dates that orders have to do with; the benchmark takes place on the day today.
var days, today = func() (days []string, today int64) {
	first := time.Date(1992, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := range 2557 {
		days = append(days, first.AddDate(0, 0, i).Format(time.DateOnly))
	}
	return days, int64(time.Date(1995, 6, 17, 0, 0, 0, 0, time.UTC).Sub(first).Hours() / 24)
}()
