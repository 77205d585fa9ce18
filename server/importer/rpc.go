package importer

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/import_sstpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage/columnar/replicas"
	"github.com/scree-db/scree/storage/kvclient"
)

// Write implements import_sstpb.ImportSSTServer. The stream holds an SSTMeta, followed by batches of pairs in key order.
func (s *Service) Write(stream import_sstpb.ImportSST_WriteServer) error {
	req, err := stream.Recv()
	if err != nil {
		return err
	}
	meta := req.GetMeta()
	if len(meta.GetUuid()) == 0 {
		return status.Error(codes.InvalidArgument, "the first message of Write must be an SSTMeta with a UUID")
	}
	source, err := s.requestedSegments(stream.Context(), meta)
	if err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	t, pairs, err := s.receive(stream, source)
	if err != nil {
		return err
	}
	resp := new(import_sstpb.WriteResponse)
	if pairs > 0 {
		if busy := s.staged.put(meta.Uuid, t); busy != nil {
			resp.Error = &import_sstpb.Error{Message: busy.Message, StoreError: busy}
		} else {
			done := *meta
			done.TotalKvs, done.Length = pairs, uint64(t.Bytes())
			resp.Metas = append(resp.Metas, &done)
		}
	}
	return stream.SendAndClose(resp)
}

// columnsHeader is the gRPC header with kvclient.Segments.Scan.
const columnsHeader = "scree-columns-bin"

// requestedSegments returns the request for segments that accompanies a Write stream, without its pairs yet, or nil.
func (s *Service) requestedSegments(ctx context.Context, meta *import_sstpb.SSTMeta) (*replicas.Ingestion, error) {
	scans := metadata.ValueFromIncomingContext(ctx, columnsHeader)
	if len(scans) == 0 {
		return nil, nil
	}
	keys := kvclient.KeyRange{Start: meta.GetRange().GetStart(), End: meta.GetRange().GetEnd()}
	return s.segmentSource(kvclient.Segments{Scan: []byte(scans[0]), Range: keys}, new(kvbatch.Pairs))
}

// pairsBytesMax limits the size of the pairs in one Write stream.
const pairsBytesMax = 128 << 20

// receive builds the SSTables of a stream. It also collects the pairs in source, unless that is nil.
func (s *Service) receive(
	stream import_sstpb.ImportSST_WriteServer, source *replicas.Ingestion,
) (t *tables, pairs uint64, err error) {
	var b *builder
	defer func() {
		if b != nil {
			b.w.Abort()
		}
	}()
	for size := 0; ; {
		req, err := stream.Recv()
		switch {
		case errors.Is(err, io.EOF) && b == nil:
			return nil, 0, nil
		case errors.Is(err, io.EOF):
			t, err := b.finish(source)
			return t, pairs, err
		case err != nil:
			return nil, 0, err
		}
		batch := req.GetBatch()
		switch {
		case batch.GetCommitTs() == 0:
			return nil, 0, status.Error(codes.InvalidArgument, "a batch of pairs must have a commit timestamp")
		case b == nil:
			b = s.newBuilder(batch.CommitTs)
		case b.TS != batch.CommitTs:
			return nil, 0, status.Error(codes.InvalidArgument, "all pairs of an SST must have the same commit timestamp")
		}
		if size += batch.Size(); size > pairsBytesMax {
			return nil, 0, status.Errorf(codes.InvalidArgument, "the pairs of an SST exceed %d bytes", pairsBytesMax)
		}
		if err := addBatch(b, batch, source); err != nil {
			return nil, 0, err
		}
		pairs += uint64(len(batch.Pairs))
	}
}

func addBatch(b *builder, batch *import_sstpb.WriteBatch, source *replicas.Ingestion) error {
	for _, p := range batch.Pairs {
		if p.Op != import_sstpb.Pair_Put {
			return status.Errorf(codes.Unimplemented, "pair operation %s is not supported", p.Op)
		}
		if err := b.add(p.Key, p.Value); err != nil {
			return status.Error(codes.InvalidArgument, err.Error())
		}
		if source != nil {
			source.Pairs.Append(p.Key, p.Value)
		}
	}
	return nil
}

// Ingest implements import_sstpb.ImportSSTServer.
func (s *Service) Ingest(ctx context.Context, req *import_sstpb.IngestRequest) (*import_sstpb.IngestResponse, error) {
	return s.MultiIngest(ctx, &import_sstpb.MultiIngestRequest{Context: req.Context, Ssts: []*import_sstpb.SSTMeta{req.Sst}})
}

// MultiIngest implements import_sstpb.ImportSSTServer. An SSTable stays staged until it has been replicated.
func (s *Service) MultiIngest(ctx context.Context, req *import_sstpb.MultiIngestRequest) (*import_sstpb.IngestResponse, error) {
	for _, meta := range req.Ssts {
		t := s.staged.get(meta.GetUuid())
		if t == nil {
			message := fmt.Sprintf("SST %x is not staged on this store", meta.GetUuid())
			return &import_sstpb.IngestResponse{Error: &errorpb.Error{Message: message}}, nil
		}
		regionErr, err := s.ingest(ctx, req.Context, t)
		if regionErr != nil || err != nil {
			return &import_sstpb.IngestResponse{Error: regionErr}, err
		}
		s.staged.remove(meta.Uuid)
	}
	return new(import_sstpb.IngestResponse), nil
}
