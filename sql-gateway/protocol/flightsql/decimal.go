package flightsql

import (
	"context"
	"strconv"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/arrowtype"
)

// decimal128Header is the header with which a client chooses between decimal128 and decimal256 for all wide decimals.
const decimal128Header = "decimal128"

// narrowingOf returns what the call's decimal128Header asks for.
func narrowingOf(ctx context.Context) (arrowtype.Narrowing, error) {
	values := metadata.ValueFromIncomingContext(ctx, decimal128Header)
	if len(values) == 0 {
		return arrowtype.NarrowingOf(nil), nil
	}
	wanted, err := strconv.ParseBool(values[0])
	if err != nil {
		return 0, status.Errorf(codes.InvalidArgument, "header %s is %q: want true or false", decimal128Header, values[0])
	}
	return arrowtype.NarrowingOf(&wanted), nil
}
