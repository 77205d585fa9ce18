package dialect

import "strings"

// ShowAnalytical reverses the rewrites of analytical syntax in a query that the parser has printed. Views store the internal form,
// which the parser can read, and show this one.
func ShowAnalytical(text string) string {
	r := newRewriter(text, 0)
	for i := len(r.Tokens) - 1; i > 0; i-- { // backwards, so that nested occurrences come first
		if name, _ := r.At(i).Identifier(); name == Qualify {
			r.showQualify(i)
		} else if strings.HasPrefix(r.Word(i), "scree_") && r.Word(i+1) == "(" && r.Word(i-1) != "." {
			r.showCall(i)
		}
	}
	return r.String()
}

// showCall restores the syntax that the internal function at token i stands for.
func (r *rewriter) showCall(i int) {
	last := r.ClosingParen(i + 1)
	args, ok := r.arguments(i+1, last)
	if !ok {
		return
	}
	with := ""
	switch name := r.Word(i); {
	case name == GroupByAll && len(args) == 0:
		with = "ALL"
	case name == Filter && len(args) == 2:
		with = args[0] + " FILTER (WHERE " + args[1] + ")"
	case name == WithinGroup && len(args) == 3:
		with = args[0] + " WITHIN GROUP (ORDER BY " + args[1] + map[string]string{"1": " DESC"}[args[2]] + ")"
	case name == Distinct && len(args) == 1:
		with = strings.Replace(args[0], "(", "(DISTINCT ", 1)
	case name == Over && len(args) == 1 && r.Word(i-2) == "max" && r.Word(last+1) == ")":
		with, i, last = args[0], i-2, last+1
	case name == SeriesStep && r.Word(i+6) == "interval" && last > i+8:
		with = r.span(i+6, last-1)
	case name == Series && r.Match(i-3, "lateral ( select"):
		with, i, last = "GENERATE_SERIES("+strings.Join(args, ", ")+")", i-3, r.ClosingParen(i-2)
	}
	if with != "" && last > 0 {
		r.set(i, last+1, with)
	}
}

// arguments returns the texts of the arguments between the parentheses open and last. ok is false if one is empty, or last is -1.
func (r *rewriter) arguments(open, last int) (args []string, ok bool) {
	for _, arg := range r.Tokens[open+1 : max(last, open+1)].Split() {
		if len(arg) == 0 {
			return nil, false
		}
		args = append(args, r.render(arg[0].From, arg[len(arg)-1].To()))
	}
	return args, last > 0 && r.Word(last-1) != ","
}

// showQualify restores QUALIFY from the window whose name is at token i. That is the first or the last of its WINDOW clause.
func (r *rewriter) showQualify(i int) {
	if !r.Match(i+1, "as ( partition by (") {
		return
	}
	last := r.ClosingParen(i + 2)
	if last < i+8 {
		return
	}
	with := "QUALIFY " + r.span(i+6, last-1)
	if r.Word(i-1) == "," {
		with = " " + with
	}
	if r.Word(last+1) == "," {
		with, last = with+" WINDOW ", last+1
	}
	r.set(i-1, last+1, with)
}
