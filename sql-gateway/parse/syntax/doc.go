// Package syntax is the gateway's only SQL tokenizer apart from the parser's. It follows MySQL's lexer under the session's SQL
// mode: it determines where strings, identifiers and comments end, which comments are executable (/*!50003 ... */), and which
// semicolons and words are real tokens. All code that inspects a statement before parsing, or without the parser, uses it.
//
// A Scanner reads a text in one forward pass and does not allocate. Parts returns all tokens of a text with their parenthesis
// depth, to be searched (Tokens) or consumed (Cursor). Plain preprocesses a text for the SQL parser, whose lexer differs
// from MySQL's in a few cases.
package syntax
