package main

import "github.com/scree-db/scree/executor/wasm/guest"

func init() {
	guest.RegisterScalar(
		guest.Signature{Name: "score", Params: []guest.Type{guest.Int64}, Returns: guest.Int64},
		func(args []guest.Column, out *guest.Result) error {
			results := out.Int64s()
			for row, x := range args[0].Int64s() {
				results[row] = x*2 + 1
			}
			return nil
		})
}
