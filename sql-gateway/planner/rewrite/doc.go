// Package rewrite is the logical optimizer. It transforms the plan that package bind builds into an equivalent, cheaper one, for
// which package physical then chooses operators.
//
// A [Rewriter] serves one statement on one goroutine. Rules may change nodes in place, so a caller uses only the returned plan.
// Every rule has a name in package optimization, by which a session can disable it; docs/reference/optimizations.md lists the
// names.
//
// # Passes
//
// [RestrictShared] and [PruneShared] run first, over all plans of a statement. [Rewriter.Rewrite] then runs a fixed sequence of
// passes over each plan. There is no memo and no iteration to a fixed point: a rule that may not pay off compares estimates itself.
//
//	pass                  rules
//	decorrelation         decorrelation, json_table_unnesting
//	predicate pushdown    the predicate rules, join_reorder, join_sampling, the outer and semi join rules, subquery_unnesting,
//	                      window_top_n
//	column pruning        column_pruning, group_key_elimination
//	projection merge      projection_merge, late_projection, group_key_deferral
//	aggregation rewrites  the rules that aggregation_rules.go applies, such as eager_aggregation
//	distinct elimination  distinct_elimination
//	join below union      join_below_union
//	semi-join reduction   semi_join_reduction
//	column pruning        again, for the columns that the other passes have made unnecessary
//
// Most rules are in a file with the rule's name, which states the precondition and shows a plan before and after. The classic rules
// share a few files, and are described below.
//
// # Notation
//
// Comments write a plan as Operator[arguments](inputs), and a rule as before => after. Select is a filter. Aggregate[k; SUM(x)]
// groups by k, and Aggregate[k;] is DISTINCT. Union is UNION ALL. Apply runs its right input once per row of its left input.
//
// # What every rule must preserve
//
//   - The output columns and their types. In tests, a [logical.Validator] checks the plan after each rule.
//   - The number of evaluations of a volatile expression, such as RAND().
//   - The absence of errors. An expression that can fail must not run on rows that the statement excludes; see
//     [scalar.Builder.CanSpeculate].
//   - The difference between equal and identical values. 'a' and 'A' may be one group, but HEX() distinguishes them; see
//     [scalar.Expr.RespectsEquality].
//   - The size of expressions, within a limit. A column that is computed once must not be inlined many times at each of many
//     levels; see [scalar.Expr.Inflates].
//
// # Decorrelation (decorrelate.go)
//
// Subquery decorrelation (decorrelation) pulls correlated predicates up into join conditions. The subquery must reference the outer
// row only in predicates. Below an aggregation these must be equalities, whose inner sides become group keys.
//
//	SemiApply(a, Select[b.x = a.x](b))                   =>  SemiJoin[b.x = a.x](a, b)
//	Apply(a, Aggregate[; MAX(y)](Select[b.x = a.x](b)))  =>  LeftJoin[b.x = a.x](a, Aggregate[b.x; MAX(y)](b))
//
// # Predicates (pushdown.go, window.go)
//
// Predicate pushdown (predicate_pushdown) moves a non-volatile predicate to the lowest operator that has its columns. A predicate
// does not pass a limit, and does not move from above an outer join into its NULL-extended side.
//
//	Select[a.x > 1](Join(a, b))  =>  Join(Select[a.x > 1](a), b)
//
// It passes an aggregation (predicate_below_aggregation) if it references only group keys, and a window (predicate_below_window) if
// it references only partition columns. In both cases it must have the same result for equal values. It always passes a union
// (predicate_below_union).
//
//	Select[k = 1](Aggregate[k; SUM(x)](t))    =>  Aggregate[k; SUM(x)](Select[k = 1](t))
//	Select[k = 1](Window[PARTITION BY k](t))  =>  Window[PARTITION BY k](Select[k = 1](t))
//	Select[x = 1](Union(a, b))                =>  Union(Select[x = 1](a), Select[x = 1](b))
//
// Disjunction factoring (disjunction_factoring) extracts the conjuncts that all branches of an OR share. It also turns equalities
// of one column with constants into IN.
//
//	(p AND q) OR (p AND r)  =>  p AND (q OR r)
//
// Predicate inference adds redundant predicates that can be pushed further. If every branch of an OR restricts one table, their
// disjunction filters that table (implied_predicates). If a join equates two columns, a comparison of one with constants also holds
// for the other (transitive_predicates).
//
//	(a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4)  =>  ... AND (a.x = 1 OR a.x = 3) AND (b.y = 2 OR b.y = 4)
//	a.x = b.x AND a.x < 5                           =>  ... AND b.x < 5
//
// Window top-N (window_top_n) lets the sort below a window keep only the first rows of each partition. A predicate must bound
// ROW_NUMBER, RANK or DENSE_RANK, and no function of the window may depend on later rows.
//
//	Select[n <= 3](Window[ROW_NUMBER() AS n](Sort(t)))  =>  Select[n <= 3](Window[...](Sort[first 3 per partition](t)))
//
// # Joins (pushdown.go, join_order.go, join_group.go)
//
// Outer join simplification (outer_join_simplification) applies if a predicate above the join rejects its NULL-extended rows. A
// semi join becomes an inner join (semi_to_inner_join) if its equalities cover a unique key of the right side. Both rules enable
// join reordering.
//
//	Select[b.y > 0](LeftJoin(a, b))  =>  Select[b.y > 0](Join(a, b))
//	SemiJoin[a.x = b.id](a, b)       =>  Join[a.x = b.id](a, b)
//
// Join reordering (join_reorder) flattens adjacent inner joins, other than STRAIGHT_JOIN, and builds the cheapest tree of them. It
// uses dynamic programming for up to ten relations, and a greedy search for more.
//
//	Join(Join(large, medium), small)  =>  Join(large, Join(medium, small))
//
// # Projections (prune.go)
//
// Column pruning (column_pruning) removes the columns that no operator above needs. Projection merge (projection_merge) inlines a
// non-volatile projection into the projection or aggregation above it. Late projection (late_projection) moves a non-volatile
// projection above ORDER BY ... LIMIT.
//
//	Project[a](Scan[a, b, c])                    =>  Project[a](Scan[a])
//	Aggregate[; SUM(y)](Project[a * b AS y](t))  =>  Aggregate[; SUM(a * b)](t)
//	Limit[10](Sort[a](Project[a, f(b)](t)))      =>  Project[a, f(b)](Limit[10](Sort[a](t)))
package rewrite
