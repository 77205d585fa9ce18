package kvclient_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"strconv"
	"time"

	_ "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage/kvclient"
)

func Example() {
	ctx := context.Background()
	client, err := kvclient.Open(ctx, pdAddr, kvclient.Options{}) // for example "127.0.0.1:2379"
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	err = client.Update(ctx, func(txn *kvclient.Txn) error {
		return txn.Set([]byte("greeting"), []byte("hello"))
	})
	if err != nil {
		log.Fatal(err)
	}
	ts, err := client.TS(ctx)
	if err != nil {
		log.Fatal(err)
	}
	value, err := client.Snapshot(ts).Get(ctx, []byte("greeting"))
	fmt.Printf("%s %v\n", value, err)
	// Output: hello <nil>
}

// An optimistic transaction reads and writes without taking locks. Update retries it after a write conflict.
func ExampleClient_Update() {
	ctx := context.Background()
	client, err := kvclient.Open(ctx, pdAddr, kvclient.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	counter := []byte("app/counter")
	for range 3 {
		err := client.Update(ctx, func(txn *kvclient.Txn) error {
			value, err := txn.Get(ctx, counter)
			if err != nil {
				return err
			}
			n, _ := strconv.Atoi(string(value)) // 0 for a key that does not exist
			return txn.Set(counter, strconv.AppendInt(nil, int64(n+1), 10))
		})
		if err != nil {
			log.Fatal(err)
		}
	}

	txn, err := client.Begin(ctx)
	if err != nil {
		log.Fatal(err)
	}
	defer txn.Rollback()
	value, err := txn.Get(ctx, counter)
	fmt.Printf("%s %v\n", value, err)
	// Output: 3 <nil>
}

// A pessimistic transaction locks keys before it changes them. Other transactions choose how long they wait for a lock.
func ExampleClient_BeginPessimistic() {
	ctx := context.Background()
	client, err := kvclient.Open(ctx, pdAddr, kvclient.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	seat := []byte("app/seat/12A")
	txn, err := client.BeginPessimistic(ctx)
	if err != nil {
		log.Fatal(err)
	}
	defer txn.Rollback() // a no-op after Commit
	if err := txn.Lock(ctx, [][]byte{seat}, time.Second); err != nil {
		log.Fatal(err)
	}

	other, err := client.BeginPessimistic(ctx)
	if err != nil {
		log.Fatal(err)
	}
	defer other.Rollback()
	err = other.Lock(ctx, [][]byte{seat}, kvclient.NoWait)
	fmt.Println("taken:", errors.Is(err, kvclient.ErrLockNoWait))

	if err := txn.Set(seat, []byte("Ada")); err != nil {
		log.Fatal(err)
	}
	fmt.Println(txn.Commit(ctx))
	// Output:
	// taken: true
	// <nil>
}

// BatchGet reads several keys at once, and Scan reads a range in key order. Later writes do not affect a snapshot.
func ExampleClient_Snapshot() {
	ctx := context.Background()
	client, err := kvclient.Open(ctx, pdAddr, kvclient.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	err = client.Update(ctx, func(txn *kvclient.Txn) error {
		return errors.Join(
			txn.Set([]byte("fruit/1"), []byte("apple")),
			txn.Set([]byte("fruit/2"), []byte("pear")),
			txn.Set([]byte("fruit/3"), []byte("plum")),
		)
	})
	if err != nil {
		log.Fatal(err)
	}

	ts, err := client.TS(ctx)
	if err != nil {
		log.Fatal(err)
	}
	snapshot := client.Snapshot(ts)
	found, err := snapshot.BatchGet(ctx, [][]byte{[]byte("fruit/1"), []byte("fruit/3"), []byte("fruit/9")})
	fmt.Println(len(found), string(found["fruit/3"]), err)

	rows := snapshot.Scan(ctx, kvclient.KeyRange{Start: []byte("fruit/"), End: []byte("fruit0")}, false)
	defer rows.Close()
	for {
		key, value, ok, err := rows.Next()
		if err != nil {
			log.Fatal(err)
		}
		if !ok {
			break
		}
		fmt.Printf("%s = %s\n", key, value)
	}
	// Output:
	// 2 plum <nil>
	// fruit/1 = apple
	// fruit/2 = pear
	// fruit/3 = plum
}

// Raw keys are written individually, without transactions. The Atomic option enables CompareAndSwap.
func ExampleClient_Raw() {
	ctx := context.Background()
	client, err := kvclient.Open(ctx, pdAddr, kvclient.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	raw := client.Raw(kvclient.RawOptions{Atomic: true})

	if err := raw.BatchPut(ctx, []kvclient.Pair{
		{Key: []byte("a"), Value: []byte("1")}, {Key: []byte("b"), Value: []byte("2")}, {Key: []byte("c"), Value: []byte("3")},
	}); err != nil {
		log.Fatal(err)
	}
	value, err := raw.Get(ctx, []byte("b"))
	fmt.Printf("b is %s %v\n", value, err)

	previous, swapped, err := raw.CompareAndSwap(ctx, []byte("b"), []byte("7"), []byte("8"))
	fmt.Printf("b was %s, swapped: %v %v\n", previous, swapped, err)
	_, swapped, err = raw.CompareAndSwap(ctx, []byte("b"), []byte("2"), []byte("8"))
	fmt.Printf("swapped: %v %v\n", swapped, err)

	if err := raw.DeleteRange(ctx, kvclient.KeyRange{Start: []byte("a"), End: []byte("b")}); err != nil {
		log.Fatal(err)
	}
	pairs := raw.Scan(ctx, kvclient.KeyRange{End: []byte("d")}, true)
	defer pairs.Close()
	for key, value, ok, err := pairs.Next(); ok; key, value, ok, err = pairs.Next() {
		fmt.Printf("%s = %s %v\n", key, value, err)
	}
	// Output:
	// b is 2 <nil>
	// b was 2, swapped: false <nil>
	// swapped: true <nil>
	// c = 3 <nil>
	// b = 8 <nil>
}

// Select pushes a filter on a SQL table down to the stores. EXPLAIN FORMAT='dag' prints such a plan for any query.
func ExampleSnapshot_Select() {
	ctx := context.Background()
	db, err := sql.Open("mysql", mysqlDSN)
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	_, err = db.Exec("CREATE TABLE orders (id BIGINT PRIMARY KEY, amount BIGINT); INSERT INTO orders VALUES (1, 10), (2, 20), (3, 30)")
	if err != nil {
		log.Fatal(err)
	}
	var table int64
	if err := db.QueryRow("SELECT tidb_table_id FROM information_schema.tables WHERE table_name = 'orders'").Scan(&table); err != nil {
		log.Fatal(err)
	}

	client, err := kvclient.Open(ctx, pdAddr, kvclient.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	ts, err := client.TS(ctx)
	if err != nil {
		log.Fatal(err)
	}
	const bigint = 8 // MySQL's type code of BIGINT
	integer := &tipb.FieldType{Tp: bigint}
	plan := &tipb.DAGRequest{
		Executors: []*tipb.Executor{
			{Tp: tipb.ExecType_TypeTableScan, TblScan: &tipb.TableScan{TableId: table, Columns: []*tipb.ColumnInfo{
				{ColumnId: 1, Tp: bigint, PkHandle: true}, {ColumnId: 2, Tp: bigint},
			}}},
			{Tp: tipb.ExecType_TypeSelection, Selection: &tipb.Selection{Conditions: []*tipb.Expr{ // amount > 15
				{Tp: tipb.ExprType_ScalarFunc, Sig: tipb.ScalarFuncSig_GTInt, FieldType: integer, Children: []*tipb.Expr{
					{Tp: tipb.ExprType_ColumnRef, Val: memcmp.AppendInt64(nil, 1), FieldType: integer},
					{Tp: tipb.ExprType_Int64, Val: memcmp.AppendInt64(nil, 15), FieldType: integer},
				}},
			}}},
		},
		OutputOffsets: []uint32{0, 1},
	}
	for row, err := range client.Snapshot(ts).Select(ctx, plan, kvclient.TableRange(table)) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(row[0].Int64(), row[1].Int64())
	}
	// Output:
	// 2 20
	// 3 30
}
