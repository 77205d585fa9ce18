// Package fulltext tokenizes text and parses the search strings of MATCH ... AGAINST.
//
// A FULLTEXT index is an inverted index. It has one entry, a posting, for each distinct word of each row, which stores the term
// frequency. Indexing and searching use the same Tokenizer, so that a query finds what was indexed:
//
//	dml    writes the postings of a row: Tokenizer.Words
//	bind   turns a search into a query over the postings: Tokenizer.Natural, Tokenizer.Boolean
//
// Word boundaries, length limits and the rules of boolean mode follow InnoDB.
package fulltext
