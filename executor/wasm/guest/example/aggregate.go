package main

import (
	"encoding/binary"
	"math"

	"github.com/scree-db/scree/executor/wasm/guest"
)

func init() {
	guest.RegisterAggregate[weightedMean](
		guest.Signature{Name: "weighted_mean", Params: []guest.Type{guest.Float64, guest.Float64}, Returns: guest.Float64})
}

type weightedMean struct{ sum, weight float64 }

func (m *weightedMean) Update(args []guest.Column, row int) error {
	weight := args[1].Float64s()[row]
	m.sum += args[0].Float64s()[row] * weight
	m.weight += weight
	return nil
}

func (m *weightedMean) Append(buffer []byte) []byte {
	buffer = binary.LittleEndian.AppendUint64(buffer, math.Float64bits(m.sum))
	return binary.LittleEndian.AppendUint64(buffer, math.Float64bits(m.weight))
}

func (m *weightedMean) Merge(encoded []byte) error {
	m.sum += math.Float64frombits(binary.LittleEndian.Uint64(encoded))
	m.weight += math.Float64frombits(binary.LittleEndian.Uint64(encoded[8:]))
	return nil
}

func (m *weightedMean) Final(out *guest.Result, row int) error {
	if m.weight == 0 {
		out.SetNull(row)
	} else {
		out.Float64s()[row] = m.sum / m.weight
	}
	return nil
}
