package bind

import "github.com/scree-db/scree/sql-gateway/planner/scalar"

// asSystemText applies the rule for the text columns of system tables and of SHOW.
//
// Such a column has the coercibility of any column, but yields to another column's collation where the two would conflict. In
// MySQL, most of them are utf8mb3, which has the same effect on the utf8mb4 columns of users. Here they are utf8mb4, because they
// also hold comments and statements with supplementary characters.
func asSystemText(c *scalar.Column) { c.Yields = scalar.EvalOf(c.Type) == scalar.EvalString }
