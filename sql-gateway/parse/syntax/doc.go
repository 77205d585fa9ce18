// Package syntax has the gateway's only scanner of SQL text. It finds tokens as MySQL's lexer does, in the session's SQL mode: where strings,
// names and comments end, which comments are part of the statement, and what a semicolon or a word is. Whatever takes statements apart before
// they are parsed, or beside the parser, stands on it.
//
// A Scanner reads a text once, from front to back, and allocates nothing. Parts gives all tokens of a text with their depth of parentheses.
// Plain writes a text for the SQL parser, whose own lexer differs from MySQL's here and there.
package syntax
