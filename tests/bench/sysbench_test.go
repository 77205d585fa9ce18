package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPercentilesOfSysbench(t *testing.T) {
	p99, err := histogramP99([]byte(`Latency histogram (values are in milliseconds)
       value  ------------- distribution ------------- count
       0.129 |                                         4
       0.132 |****************************************** 90
      10.652 |**                                       4
     123.280 |*                                        2
SQL statistics:
    transactions:                        100    (99.96 per sec.)
`))
	require.NoError(t, err)
	require.InDelta(t, 123.28, p99, 0)

	_, err = histogramP99([]byte("FATAL: error 2013"))
	require.ErrorContains(t, err, "FATAL: error 2013")
}
