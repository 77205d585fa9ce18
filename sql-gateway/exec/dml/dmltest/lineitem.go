package dmltest

import (
	"fmt"
	"strings"
)

// Lineitem creates the largest table of TPC-H.
const Lineitem = `CREATE TABLE lineitem (l_orderkey BIGINT NOT NULL, l_partkey BIGINT NOT NULL, l_suppkey BIGINT NOT NULL,
	l_linenumber BIGINT NOT NULL,
	l_quantity DECIMAL(15,2) NOT NULL, l_extendedprice DECIMAL(15,2) NOT NULL,
	l_discount DECIMAL(15,2) NOT NULL, l_tax DECIMAL(15,2) NOT NULL,
	l_returnflag CHAR(1) NOT NULL, l_linestatus CHAR(1) NOT NULL,
	l_shipdate DATE NOT NULL, l_commitdate DATE NOT NULL, l_receiptdate DATE NOT NULL,
	l_shipinstruct CHAR(25) NOT NULL, l_shipmode CHAR(10) NOT NULL, l_comment VARCHAR(44) NOT NULL,
	PRIMARY KEY (l_orderkey, l_linenumber))`

// Lineitems returns n rows of Lineitem, one per line, with sep between the fields and quote around strings.
func Lineitems(sep, quote string, n int) string {
	var b strings.Builder
	for i := range n {
		row := []string{fmt.Sprint(i / 4), "155190", "7706", fmt.Sprint(i%4 + 1), "17", "21168.23", "0.04", "0.02",
			quote + "N" + quote, quote + "O" + quote,
			quote + "1996-03-13" + quote, quote + "1996-02-12" + quote, quote + "1996-03-22" + quote,
			quote + "DELIVER IN PERSON" + quote, quote + "TRUCK" + quote,
			quote + "egular courts above the" + quote}
		b.WriteString(strings.Join(row, sep))
		b.WriteString("\n")
	}
	return b.String()
}
