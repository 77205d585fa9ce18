// Package dialect parses SQL text. Parser.Parse is the only entry, and the only caller of TiDB's parser.
//
// Syntax that TiDB's parser lacks or misreads is a row in the table of extensions; see extensions.go. Most rows rewrite it to text
// that the parser accepts, often a call of an internal scree_* function. These internal forms do not leave the package: they become
// the nodes of nodes.go (see internal.go), which print the user's syntax (see print.go).
//
// The package also converts statements from the client's character set (Decode) and parameterizes their literals (Lifted).
package dialect
