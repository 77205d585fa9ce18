// Package logical defines the logical plan: a tree of relational operators that says which rows a query returns, but not how or
// where they are computed. Package bind builds the tree, package rewrite optimizes it, and package physical chooses its operators.
//
// # Operators
//
// Every operator implements [Node].
//
//	Scan, Values         a table with its pushed-down predicates; constant rows
//	Select, Project      filter; projection (Stepwise if the expressions have side effects)
//	Join                 inner, left outer, full outer, semi, anti or mark join
//	Apply                a correlated join, whose right side runs once per left row
//	Aggregate, Expand    GROUP BY and DISTINCT; one copy of each row per grouping set
//	Window, Sort, Limit  window functions, ORDER BY, LIMIT
//	Union                UNION ALL; the other set operations are expressed with joins and aggregations
//	Single               the check that a scalar subquery returns at most one row
//	Shared               a reference to a materialized CTE or view (SharedQuery)
//	Recursive, Working   a recursive CTE and its working table
//	Precompute           an expression that is evaluated before JSON_TABLE repeats its operands
//	JSONTable, Lock      JSON_TABLE; FOR UPDATE and FOR SHARE
//	Series               generate_series
//	Part                 one batch of a table in a batched join
//
// For example, SELECT a, COUNT(*) FROM t WHERE b > 1 GROUP BY a is bound as
//
//	Project[a, n](Aggregate[a; COUNT(*) AS n](Select[b > 1](Scan[t])))
//
// # Columns
//
// A column is identified by its *scalar.Column pointer, not by its name or position. Expressions therefore remain valid when a rule
// moves them or reorders the inputs. Only Union, Recursive and Shared match columns by position. A column that an expression
// references and no node below produces is an outer reference; see [FreeColumns].
//
// Nodes are mutable, and rules change them in place. [MapInputs] and [Expressions] traverse a node, and [Validator] checks the
// invariants that a rule must preserve.
package logical
