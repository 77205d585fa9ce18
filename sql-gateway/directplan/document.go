package directplan

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/chunk"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/storage/kvclient"
)

// OpenDocument sends a DAG request at timestamp ts and returns the regions' results in key order, without merging them. fields are
// the types of its output columns. The stores' warnings are added to warnings while the operator is read.
func OpenDocument(
	ctx context.Context, client *kvclient.Client, ts uint64, doc *dagjson.Document, fields []*tipb.FieldType, warnings *expr.Warnings,
) (executor.Operator, error) {
	req := *doc.DAG
	if !chunk.Supports(fields) {
		req.EncodeType = tipb.EncodeType_TypeDefault
	}
	ranges := make([]kvclient.KeyRange, len(doc.Ranges))
	for i, r := range doc.Ranges {
		ranges[i] = kvclient.KeyRange(r)
	}
	var chunks iter.Seq2[kvclient.Chunk, error]
	switch {
	case doc.Raw && doc.Keyspaces:
		for i, r := range ranges {
			if !bytes.HasPrefix(r.Start, []byte("r")) || !bytes.HasPrefix(r.End, []byte("r")) && string(r.End) != "s" {
				return nil, fmt.Errorf("key range %d: raw keys in keyspaces begin with r (72)", i)
			}
			ranges[i] = kvclient.KeyRange{Start: r.Start[1:], End: r.End[1:]}
		}
		chunks = client.Raw(kvclient.RawOptions{API: kvrpcpb.APIVersion_V2, AllKeyspaces: true}).SelectChunks(ctx, &req, ranges...)
	case doc.Raw:
		chunks = client.Raw(kvclient.RawOptions{}).SelectChunks(ctx, &req, ranges...)
	case doc.Keyspaces:
		chunks = client.Snapshot(ts).InKeyspaces().SelectChunks(ctx, &req, ranges...)
	default:
		chunks = client.Snapshot(ts).SelectChunks(ctx, &req, ranges...)
	}
	op := &chunkReader{fields: fields, warnings: warnings}
	op.next, op.stop = iter.Pull2(chunks)
	return op, nil
}

// chunkReader decodes the chunks of a DAG request.
type chunkReader struct {
	fields   []*tipb.FieldType
	warnings *expr.Warnings
	next     func() (kvclient.Chunk, error, bool)
	stop     func()
}

func (r *chunkReader) Fields() []*tipb.FieldType { return r.fields }

func (r *chunkReader) Next(context.Context) (executor.Batch, error) {
	for {
		c, err, ok := r.next()
		if !ok {
			return executor.Batch{}, io.EOF
		}
		if err != nil {
			return executor.Batch{}, err
		}
		w := r.warnings
		w.Count += uint64(c.WarningCount)
		w.List = slices.Concat(w.List, c.Warnings[:min(len(c.Warnings), max(warningsMax-len(w.List), 0))])
		if len(c.Data) == 0 {
			continue
		}
		if c.Encoding == tipb.EncodeType_TypeChunk {
			return chunk.DecodeChunk(c.Data, r.fields)
		}
		return chunk.DecodeDefault(c.Data, r.fields)
	}
}

func (r *chunkReader) Close() error {
	r.stop()
	return nil
}
