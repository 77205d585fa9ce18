package tpch

// orderRows makes orders with their lines.
type orderRows struct {
	g             *Generator
	orders, lines *lineWriter

	customer, date, priority, clerk, comment, count           stream
	quantity, discount, tax, instruction, mode, remark        stream
	part, supplier, shipped, committed, received, returned    stream
	priorityNames, instructionNames, modeNames, returnedNames words
	customers, parts, clerks                                  int64 // keys of the whole scale
}

func (g *Generator) orders(orders, lines *lineWriter) func(int64) {
	const lineMax = 7
	whole := g.scale.whole()
	o := &orderRows{
		g: g, orders: orders, lines: lines,
		customer: newStream(851767375, 1), date: newStream(1066728069, 1), priority: newStream(591449447, 1),
		clerk: newStream(1171034773, 1), comment: newStream(276090261, 2), count: newStream(1434868289, 1),
		quantity: newStream(209208115, lineMax), discount: newStream(554590007, lineMax), tax: newStream(721958466, lineMax),
		instruction: newStream(1371272478, lineMax), mode: newStream(675466456, lineMax), remark: newStream(1095462486, 2*lineMax),
		part: newStream(1808217256, lineMax), supplier: newStream(2095021727, lineMax), shipped: newStream(1769349045, lineMax),
		committed: newStream(904914315, lineMax), received: newStream(373135028, lineMax), returned: newStream(717419739, lineMax),
		priorityNames: wordsOf("o_oprio"), instructionNames: wordsOf("instruct"), modeNames: wordsOf("smode"), returnedNames: wordsOf("rflag"),
		customers: whole.Rows("customer"), parts: whole.Rows("part"), clerks: int64(whole) * 1000,
	}
	return o.row
}

func (o *orderRows) row(i int64) {
	key := i>>3<<5 | i&7 // keys have gaps: of 32, 8 are used
	customer := o.buyer()
	date := o.date.between(0, int64(len(days))-longestDelivery-1)
	priority := o.priorityNames.pick(&o.priority)
	clerk := o.clerk.between(1, o.clerks)

	total, open, count := int64(0), int64(0), o.count.between(1, 7)
	for n := range count {
		price, isOpen := o.line(key, n+1, date)
		total += price
		if isOpen {
			open++
		}
	}
	status := "P"
	switch open {
	case 0:
		status = "F"
	case count:
		status = "O"
	}
	out := o.orders
	out.int(key)
	out.int(customer)
	out.text(status)
	out.money(total)
	out.text(days[date])
	out.text(priority)
	out.padded("Clerk#", clerk, 9)
	out.int(0)
	o.g.comment(out, &o.comment, 49)
	out.end()
	o.nextRow()
}

// buyer is a customer whose key 3 does not divide: a third of them has no orders.
func (o *orderRows) buyer() int64 {
	key := o.customer.between(1, o.customers)
	for step := int64(1); key%3 == 0; step = -step {
		key = min(key+step, o.customers)
	}
	return fold(key, o.g.scale.Rows("customer"))
}

// longestDelivery is how many days after an order its last line may arrive.
const longestDelivery = 121 + 30

// line appends a line of an order, and returns its price with tax and discount, and whether it has yet to be shipped.
func (o *orderRows) line(key, number, date int64) (price int64, open bool) {
	quantity, discount, tax := o.quantity.between(1, 50), o.discount.between(0, 10), o.tax.between(0, 8)
	instruction, mode := o.instructionNames.pick(&o.instruction), o.modeNames.pick(&o.mode)
	remark := o.g.piece(&o.remark, 27)
	part, nth := o.part.between(1, o.parts), o.supplier.between(0, suppliersPerPart-1)
	cost := retailPrice(part) * quantity
	supplier := o.g.scale.whole().supplierOf(part, nth)
	if o.g.scale < 1 {
		part = fold(part, o.g.scale.Rows("part"))
		supplier = o.g.scale.supplierOf(part, supplier%suppliersPerPart)
	}
	shipped := date + o.shipped.between(1, 121)
	committed := date + o.committed.between(30, 90)
	received := shipped + o.received.between(1, 30)
	returned, status := "N", "F"
	if received <= today {
		returned = o.returnedNames.pick(&o.returned)
	}
	if open = shipped > today; open {
		status = "O"
	}
	out := o.lines
	for _, v := range []int64{key, part, supplier, number, quantity} {
		out.int(v)
	}
	for _, v := range []int64{cost, discount, tax} {
		out.money(v)
	}
	for _, v := range []string{returned, status, days[shipped], days[committed], days[received], instruction, mode} {
		out.text(v)
	}
	out.buf = append(append(out.buf, remark...), '\n')
	return cost * (100 - discount) / 100 * (100 + tax) / 100, open
}

func (o *orderRows) nextRow() {
	for _, s := range []*stream{
		&o.customer, &o.date, &o.priority, &o.clerk, &o.comment, &o.count, &o.quantity, &o.discount, &o.tax, &o.instruction, &o.mode,
		&o.remark, &o.part, &o.supplier, &o.shipped, &o.committed, &o.received, &o.returned,
	} {
		s.nextRow()
	}
}
