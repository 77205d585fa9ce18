// Package fulltext cuts texts into words and understands what MATCH ... AGAINST looks for.
//
// A FULLTEXT index is an inverted index: it has an entry for each word of each row, a posting, with how often the word occurs there.
// Both sides use one Tokenizer, so a query finds what was indexed:
//
//	dml    writes the postings of a row: Tokenizer.Words
//	bind   turns a search into a query of the postings: Parse
//
// Words, limits and the rules of boolean searches are those of InnoDB.
package fulltext
