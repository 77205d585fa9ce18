package flightsql

import (
	"context"
	"strconv"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// decimal128Header is the header with which a client asks for decimal128 instead of decimal256.
const decimal128Header = "decimal128"

// wantsDecimal128 returns the value of the call's decimal128Header.
func wantsDecimal128(ctx context.Context) (bool, error) {
	values := metadata.ValueFromIncomingContext(ctx, decimal128Header)
	if len(values) == 0 {
		return false, nil
	}
	wanted, err := strconv.ParseBool(values[0])
	if err != nil {
		return false, status.Errorf(codes.InvalidArgument, "header %s is %q: want true or false", decimal128Header, values[0])
	}
	return wanted, nil
}
