// Command probe is a module that returns its arguments, and reports what it can see of the host.
package main

import (
	"crypto/rand"
	"errors"
	"os"
	"strconv"
	"time"

	"github.com/scree-db/scree/executor/wasm/guest"
)

func main() {}

func init() {
	for name, t := range map[string]guest.Type{
		"int": guest.Int64, "uint": guest.Uint64, "float": guest.Float64, "decimal": guest.Decimal(2), "time": guest.Timestamp,
		"text": guest.String, "bytes": guest.Bytes,
	} {
		guest.RegisterScalar(guest.Signature{Name: "echo_" + name, Params: []guest.Type{t}, Returns: t},
			func(args []guest.Column, out *guest.Result) error {
				if t != guest.String && t != guest.Bytes {
					copy(out.Int64s(), args[0].Int64s())
					return nil
				}
				for row := range out.Len() {
					out.SetBytes(row, args[0].Bytes(row))
				}
				return nil
			})
	}
	guest.RegisterScalar(guest.Signature{Name: "micros", Params: []guest.Type{guest.Timestamp}, Returns: guest.Int64},
		func(args []guest.Column, out *guest.Result) error {
			copy(out.Int64s(), args[0].Int64s())
			return nil
		})
	guest.RegisterScalar(guest.Signature{Name: "probe", Params: []guest.Type{guest.String}, Returns: guest.String, HandlesNulls: true},
		func(args []guest.Column, out *guest.Result) error {
			for row := range out.Len() {
				text, err := probe(string(args[0].Bytes(row)))
				if err != nil {
					return err
				}
				out.SetBytes(row, []byte(text))
			}
			return nil
		})
	guest.RegisterAggregate[total](guest.Signature{Name: "total_length", Params: []guest.Type{guest.Bytes}, Returns: guest.Int64})
}

func probe(what string) (string, error) {
	switch what {
	case "":
		return "nothing", nil
	case "panic":
		panic("on purpose")
	case "error":
		return "", errors.New("refused")
	case "year":
		return strconv.Itoa(time.Now().Year()), nil
	case "environment":
		return strconv.Itoa(len(os.Environ()) + len(os.Args)), nil
	case "random":
		return rand.Text(), nil
	}
	content, err := os.ReadFile(what)
	return string(content), err
}

// total has a state that is as large as its input.
type total struct{ all []byte }

func (t *total) Update(args []guest.Column, row int) error { return t.Merge(args[0].Bytes(row)) }
func (t *total) Append(buffer []byte) []byte               { return append(buffer, t.all...) }

func (t *total) Merge(encoded []byte) error {
	t.all = append(t.all, encoded...)
	return nil
}

func (t *total) Final(out *guest.Result, row int) error {
	out.Int64s()[row] = int64(len(t.all))
	return nil
}
