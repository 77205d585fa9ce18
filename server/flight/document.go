package flight

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/memory"
	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/arrowtype"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/storage/kvclient"
)

// documentInfo describes DAG requests in JSON as one endpoint for each region. A ticket is the request itself, with fewer ranges
// and a snapshot. Any store runs it like a plan, so its location is only a hint, and a change of regions does not fail it.
func (s *Service) documentInfo(
	ctx context.Context, d *flight.FlightDescriptor, docs []*dagjson.Document,
) (*flight.FlightInfo, error) {
	now, err := s.d.Placement.TS(ctx)
	if err != nil {
		return nil, asStatus(fmt.Errorf("timestamp: %w", err))
	}
	info, tickets := &flight.FlightInfo{FlightDescriptor: d, TotalRecords: -1, TotalBytes: -1}, ticketList{s: s}
	for i, doc := range docs {
		if doc.Fields = nil; !doc.Raw {
			doc.Snapshot = cmp.Or(doc.Snapshot, now)
		}
		text, err := dagjson.Marshal(doc)
		if err != nil {
			return nil, asStatus(err)
		}
		plan, err := s.compilePlan(ctx, text)
		if err != nil {
			return nil, err
		}
		if len(docs) == 1 {
			info.Schema = flight.SerializeSchema(arrowtype.NewConverter(plan.Columns()).Schema(), memory.DefaultAllocator)
		}
		if err := tickets.addDocument(ctx, *doc, []byte(strconv.Itoa(i))); err != nil {
			return nil, err
		}
	}
	info.Endpoint = tickets.endpoints
	return info, nil
}

// addDocument adds the endpoints of a request. Raw keys, and ranges whose leaders are not all known, get one without a location.
func (l *ticketList) addDocument(ctx context.Context, doc dagjson.Document, metadata []byte) (err error) {
	whole := rangesOf(&doc)
	var parts []*part
	if !doc.Raw {
		c := cutter{s: l.s, stores: make(map[uint64]string)}
		if parts, err = c.cut(ctx, whole); err != nil && status.Code(err) != codes.Unavailable {
			return err
		}
	}
	if len(parts) == 0 {
		parts = []*part{{ranges: whole}}
	}
	if kvclient.IsDescending(doc.DAG) { // as DoGet returns the rows
		slices.Reverse(parts)
	}
	for _, p := range parts {
		doc.Ranges = make([]dagjson.Range, len(p.ranges))
		for i, r := range p.ranges {
			doc.Ranges[i] = dagjson.Range{Start: r.Start, End: r.End}
		}
		ticket, err := dagjson.Marshal(&doc)
		if err != nil {
			return asStatus(err)
		}
		if err := l.add(ticket, p.addr, metadata); err != nil {
			return err
		}
	}
	return nil
}

func rangesOf(doc *dagjson.Document) []*copb.KeyRange {
	ranges := make([]*copb.KeyRange, len(doc.Ranges))
	for i, r := range doc.Ranges {
		ranges[i] = &copb.KeyRange{Start: r.Start, End: r.End}
	}
	return ranges
}
