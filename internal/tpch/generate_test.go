package tpch

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/pingcap/go-tpc/tpch/dbgen"
	"github.com/stretchr/testify/require"
)

// The rows are those of go-tpc's generator, which is the benchmark's own one in Go.
func TestRowsAreThoseOfGoTPC(t *testing.T) {
	if testing.Short() {
		t.Skip("go-tpc takes seconds to begin")
	}
	const scale, items = 2, 20_000
	dbgen.InitDbGen(scale)
	gen := NewGenerator(scale)
	for _, group := range Tables {
		theirs := &theirRows{left: items, lines: map[string]*bytes.Buffer{}}
		ours := map[string]io.Writer{}
		for _, table := range group {
			theirs.lines[table], ours[table] = &bytes.Buffer{}, &firstLines{left: 8 * items}
		}
		if err := dbgen.DbGen(map[dbgen.Table]dbgen.Loader{theirNames[group[0]]: theirs}, []dbgen.Table{theirNames[group[0]]}); theirs.left > 0 {
			require.NoError(t, err)
		}
		if err := gen.Generate(group, ours); !errors.Is(err, errEnough) {
			require.NoError(t, err)
		}
		for _, table := range group {
			want := strings.SplitAfter(theirs.lines[table].String(), "\n")
			got := strings.SplitAfter(ours[table].(*firstLines).String(), "\n")
			require.Greater(t, len(want), 5, table)
			for i, line := range want[:len(want)-1] {
				require.Equal(t, line, got[i], "%s %d", table, i)
			}
		}
	}
}

var errEnough = errors.New("enough rows")

// firstLines keeps the first lines, and then fails.
type firstLines struct {
	bytes.Buffer
	left int
}

func (f *firstLines) Write(p []byte) (int, error) {
	f.left -= bytes.Count(p, []byte("\n"))
	if f.left < 0 {
		f.Buffer.Write(p)
		return 0, errEnough
	}
	return f.Buffer.Write(p)
}

var theirNames = map[string]dbgen.Table{
	"nation": dbgen.TNation, "region": dbgen.TRegion, "supplier": dbgen.TSupp, "customer": dbgen.TCust, "part": dbgen.TPartPsupp,
	"orders": dbgen.TOrderLine,
}

// theirRows receives the items of go-tpc's generator and writes them as lines, until it has enough.
type theirRows struct {
	left  int
	lines map[string]*bytes.Buffer
}

func (r *theirRows) Flush() error { return nil }

func (r *theirRows) Load(item any) error {
	if r.left == 0 {
		return errEnough
	}
	r.left--
	line := func(table string, fields ...any) {
		for i, f := range fields {
			if i > 0 {
				r.lines[table].WriteByte('|')
			}
			fmt.Fprint(r.lines[table], f)
		}
		r.lines[table].WriteByte('\n')
	}
	money := dbgen.FmtMoney
	switch it := item.(type) {
	case *dbgen.Nation:
		line("nation", it.Code, it.Text, it.Join, it.Comment)
	case *dbgen.Region:
		line("region", it.Code, it.Text, it.Comment)
	case *dbgen.Supp:
		line("supplier", it.SuppKey, it.Name, it.Address, it.NationCode, it.Phone, money(it.Acctbal), it.Comment)
	case *dbgen.Cust:
		line("customer", it.CustKey, it.Name, it.Address, it.NationCode, it.Phone, money(it.Acctbal), it.MktSegment, it.Comment)
	case *dbgen.Part:
		line("part", it.PartKey, it.Name, it.Mfgr, it.Brand, it.Type, it.Size, it.Container, money(it.RetailPrice), it.Comment)
		for _, s := range it.S {
			line("partsupp", s.PartKey, s.SuppKey, s.Qty, money(s.SCost), s.Comment)
		}
	case *dbgen.Order:
		line("orders", it.OKey, it.CustKey, it.Status, money(it.TotalPrice), it.Date, it.OrderPriority, it.Clerk, it.ShipPriority, it.Comment)
		for _, l := range it.Lines {
			line("lineitem", l.OKey, l.PartKey, l.SuppKey, l.LCnt, l.Quantity, money(l.EPrice), money(l.Discount), money(l.Tax),
				l.RFlag, l.LStatus, l.SDate, l.CDate, l.RDate, l.ShipInstruct, l.ShipMode, l.Comment)
		}
	default:
		return fmt.Errorf("a %T", item)
	}
	return nil
}

func BenchmarkGenerator(b *testing.B) {
	b.Run("text", func(b *testing.B) {
		b.SetBytes(textBytes)
		for b.Loop() {
			makeText(textBytes)
		}
	})
	gen := NewGenerator(1)
	b.Run("lineitem", func(b *testing.B) {
		written := &counted{}
		for b.Loop() {
			written.n = 0
			require.NoError(b, gen.Generate([]string{"orders", "lineitem"}, map[string]io.Writer{"orders": written, "lineitem": written}))
		}
		b.SetBytes(written.n)
	})
}

type counted struct{ n int64 }

func (c *counted) Write(p []byte) (int, error) {
	c.n += int64(len(p))
	return len(p), nil
}
