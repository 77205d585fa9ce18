package dialect

// uuidType rewrites MariaDB's column type UUID to a type that holds its text, and ignores case as it does.
func (r *rewriter) uuidType(i int) {
	if r.Tokens[i].Depth <= 1 && r.Word(i+1) != "(" && r.typeOfClause(i) == i && r.definesColumn(i) {
		r.set(i, i+1, "CHAR(36) CHARACTER SET ascii COLLATE ascii_general_ci")
	}
}
