package main

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/spf13/cobra"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/sql-gateway/directplan"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

type dagFlags struct {
	cluster         clusterFlags
	file, format    string
	ranges, params  []string
	defaultEncoding bool
	check, tipb     bool
}

func newDAG() *cobra.Command {
	var f dagFlags
	cmd := &cobra.Command{
		Use:   "dag",
		Short: "Run a plan or a DAG request on the stores and print the rows",
		Long: "Runs a plan on the stores, without a gateway, and prints the merged result. A plan is a JSON document with a table or a\n" +
			"key range, and SQL expressions:\n\n" +
			`  {"from": "shop.orders", "where": "amount > 10", "group_by": ["city"], "select": ["city", "COUNT(*) AS n"]}` + "\n\n" +
			"The file may instead hold DAG requests as printed by EXPLAIN FORMAT='dag', or a binary tipb.DAGRequest with --range.\n" +
			"Their results are printed region by region, so an aggregation returns one partial result for each region.",
		Example: "  scree dag -f plan.json\n  scree dag -f plan.json --tipb\n  scree dag --pd 127.0.0.1:2379 -f q6.json --format csv",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runDAG(cmd.Context(), f, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	f.cluster.add(cmd.Flags())
	cmd.Flags().StringVarP(&f.file, "file", "f", "", "file with the plan or request; - reads standard input")
	cmd.Flags().StringVar(&f.format, "format", "table", "output format: table, csv, jsonl (objects) or json (arrays of strings)")
	cmd.Flags().StringArrayVar(&f.params, "param", nil, "NAME=VALUE for @NAME in a plan; VALUE is JSON, or else text (repeatable)")
	cmd.Flags().StringArrayVar(&f.ranges, "range", nil, "key range START:END in hexadecimal for a binary request (repeatable)")
	cmd.Flags().BoolVar(&f.defaultEncoding, "default-encoding", false, "request rows in the encoding TypeDefault instead of TypeChunk")
	cmd.Flags().BoolVar(&f.check, "check", false, "check the plan or request against the schema instead of running it")
	cmd.Flags().BoolVar(&f.tipb, "tipb", false, "print the DAG request in tipb's JSON form instead of running it")
	cmd.MarkFlagsMutuallyExclusive("check", "tipb")
	if err := cmd.MarkFlagRequired("file"); err != nil {
		panic(err) // the flag is defined above
	}
	return cmd
}

// dagCommand is one run of scree dag.
type dagCommand struct {
	dagFlags
	client      *kvclient.Client
	print       printFunc
	out, errOut io.Writer
}

func runDAG(ctx context.Context, f dagFlags, out, errOut io.Writer) (err error) {
	c := &dagCommand{dagFlags: f, out: out, errOut: errOut}
	if c.print, err = printer(f.format); err != nil {
		return err
	}
	text, err := readDAGFile(f.file)
	if err != nil {
		return err
	}
	var docs []*dagjson.Document
	switch {
	case len(bytes.TrimSpace(text)) == 0:
		err = errors.New("the input is empty; EXPLAIN prints no DAG request for a query that reads no table")
	case len(f.ranges) > 0:
		docs, err = binaryDocument(text, f.ranges)
	case !directplan.IsPlan(text):
		docs, err = dagjson.UnmarshalAll(text)
	case f.defaultEncoding:
		err = errors.New("--default-encoding applies to DAG requests, not to plans")
	}
	if err != nil {
		return err
	}
	if docs != nil && len(f.params) > 0 {
		return errors.New("--param applies to plans, not to DAG requests")
	}
	for _, doc := range docs { // this needs no cluster
		if _, err := coprocessor.Fields(doc.DAG); err != nil {
			return err
		}
	}
	return f.cluster.use(ctx, func(ctx context.Context, conn connection) error {
		c.client = conn.kv
		switch {
		case docs == nil:
			return c.runPlan(ctx, text)
		case f.tipb:
			return c.printDocuments(docs)
		case f.check:
			return c.checkDocuments(ctx, docs)
		default:
			return c.runDocuments(ctx, docs)
		}
	})
}

func (c *dagCommand) runPlan(ctx context.Context, text []byte) error {
	params, err := parseParams(c.params)
	if err != nil {
		return err
	}
	q, err := directplan.Compile(ctx, c.client, text, directplan.Options{Params: params, ForDocuments: c.tipb})
	if err != nil {
		return err
	}
	if c.check {
		return c.reportProblems(nil)
	}
	if c.tipb {
		docs, err := q.Documents()
		if err != nil {
			return err
		}
		return c.printDocuments(docs)
	}
	if c.format == "csv" {
		c.print = printPlanCSV
	}
	return c.run(ctx, q)
}

// runDocuments runs DAG requests at one snapshot, and prints the result of each.
func (c *dagCommand) runDocuments(ctx context.Context, docs []*dagjson.Document) error {
	for _, doc := range docs {
		if doc.DAG.EncodeType = tipb.EncodeType_TypeChunk; c.defaultEncoding {
			doc.DAG.EncodeType = tipb.EncodeType_TypeDefault
		}
	}
	requests, err := directplan.PrepareDocuments(ctx, c.client, docs, directplan.Options{Fields: coprocessor.Fields})
	for i := 0; i < len(requests) && err == nil; i++ {
		err = c.run(ctx, requests[i])
	}
	return err
}

// run prints the result of a plan or a DAG request.
func (c *dagCommand) run(ctx context.Context, s directplan.Statement) error {
	rows, err := s.Open(ctx)
	if err != nil {
		return err
	}
	names, _ := s.Columns()
	if err := errors.Join(c.print(ctx, c.out, names, rows), rows.Close()); err != nil {
		return err
	}
	if first, count := s.Warnings(); len(first) > 0 {
		_, err = fmt.Fprintf(c.errOut, "%d warnings, the first: %q\n", count, first[0].Msg)
	}
	return err
}

func (c *dagCommand) printDocuments(docs []*dagjson.Document) error {
	for _, doc := range docs {
		text, err := dagjson.Marshal(doc)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(c.out, "%s\n", text); err != nil {
			return err
		}
	}
	return nil
}

func (c *dagCommand) checkDocuments(ctx context.Context, docs []*dagjson.Document) error {
	tables, err := catalog.Read(ctx, catalog.FromClient(c.client))
	if err != nil {
		return err
	}
	var problems []string
	for _, doc := range docs {
		if err := doc.Runnable(); err != nil {
			return err
		}
		problems = append(problems, directplan.Check(tables, doc)...)
	}
	return c.reportProblems(problems)
}

func (c *dagCommand) reportProblems(problems []string) error {
	if len(problems) > 0 {
		return fmt.Errorf("the request does not match the schema:\n  %s", strings.Join(problems, "\n  "))
	}
	_, err := fmt.Fprintln(c.out, "ok")
	return err
}

// parseParams parses the values of --param.
func parseParams(flags []string) (map[string]any, error) {
	params := map[string]any{}
	for _, flag := range flags {
		name, text, ok := strings.Cut(strings.TrimPrefix(flag, "@"), "=")
		if _, repeated := params[name]; !ok || repeated {
			return nil, fmt.Errorf("--param %q: want NAME=VALUE, once for each name", flag)
		}
		var v any
		dec := json.NewDecoder(strings.NewReader(text))
		dec.UseNumber()
		if !json.Valid([]byte(text)) || dec.Decode(&v) != nil {
			v = text
		}
		params[name] = v
	}
	return params, nil
}

func readDAGFile(name string) ([]byte, error) {
	in := io.Reader(os.Stdin)
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		in = file
	}
	return io.ReadAll(io.LimitReader(in, dagjson.MaxBytes+1))
}

// binaryDocument combines an encoded tipb.DAGRequest with the values of --range.
func binaryDocument(text []byte, ranges []string) (_ []*dagjson.Document, err error) {
	doc := &dagjson.Document{}
	if doc.DAG, err = coprocessor.DecodeDAG(text); err != nil {
		return nil, err
	}
	for _, r := range ranges {
		start, end, ok := strings.Cut(r, ":")
		from, err1 := hex.DecodeString(start)
		to, err2 := hex.DecodeString(end)
		if err := errors.Join(err1, err2); err != nil || !ok {
			return nil, fmt.Errorf("range %q: want START:END in hexadecimal", r)
		}
		doc.Ranges = append(doc.Ranges, dagjson.Range{Start: from, End: to})
	}
	return []*dagjson.Document{doc}, nil
}
