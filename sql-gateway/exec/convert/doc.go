// Package convert converts values and literals to the types of a table's columns. The rules are in codec/assign.
package convert
