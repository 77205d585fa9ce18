//go:build ignore

// Flight prints the rows of a pushed plan: flight STORE PLAN.json
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/pingcap/kvproto/pkg/coprocessor"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/scree-db/scree/executor/dagjson"
)

func main() {
	if err := run(context.Background(), os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, store, file string) error {
	cmd, err := command(file)
	if err != nil {
		return err
	}
	client, err := dial(store)
	if err != nil {
		return err
	}
	defer client.Close()
	info, err := client.GetFlightInfo(ctx, &flight.FlightDescriptor{Type: flight.DescriptorCMD, Cmd: cmd})
	if err != nil {
		return err
	}
	for _, endpoint := range info.Endpoint {
		if err := read(ctx, endpoint); err != nil {
			return err
		}
	}
	return nil
}

// command is the request of a plan.
func command(file string) ([]byte, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	plan, err := dagjson.Unmarshal(text)
	if err != nil {
		return nil, err
	}
	dag, err := plan.DAG.Marshal()
	if err != nil {
		return nil, err
	}
	req := &coprocessor.Request{Tp: 103, Data: dag}
	for _, r := range plan.Ranges {
		req.Ranges = append(req.Ranges, &coprocessor.KeyRange{Start: r.Start, End: r.End})
	}
	return req.Marshal()
}

func dial(addr string) (flight.Client, error) {
	return flight.NewClientWithMiddleware(addr, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
}

// read prints one region's rows.
func read(ctx context.Context, endpoint *flight.FlightEndpoint) error {
	client, err := dial(strings.TrimPrefix(endpoint.Location[0].Uri, "grpc+tcp://"))
	if err != nil {
		return err
	}
	defer client.Close()
	stream, err := client.DoGet(ctx, endpoint.Ticket)
	if err != nil {
		return err
	}
	reader, err := flight.NewRecordReader(stream)
	if err != nil {
		return err
	}
	defer reader.Release()
	for {
		batch, err := reader.Read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		for row := range int(batch.NumRows()) {
			for _, column := range batch.Columns() {
				fmt.Print(column.ValueStr(row), "\t")
			}
			fmt.Println()
		}
	}
}
