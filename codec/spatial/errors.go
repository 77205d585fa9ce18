package spatial

import (
	"fmt"
	"strings"

	"github.com/scree-db/scree/codec/value"
)

// MySQL's error codes.
const (
	codeWrongArguments      = 1210
	codeNoGeometry          = 1416
	codeOutOfRange          = 1690
	codeDifferentSRIDs      = 3033
	codeInvalidData         = 3037
	codeMissingMember       = 3070
	codeWrongMemberType     = 3071
	codeInvalidGeoJSON      = 3072
	codeDimensions          = 3073
	codeUnexpectedKind      = 3516
	codeOptionKey           = 3558
	codeOptionValue         = 3559
	codeOptionPair          = 3560
	codeDuplicateOption     = 3564
	codeLongitude           = 3616
	codeLatitude            = 3617
	codeNotForGeographic    = 3618
	codeNotForCartesian     = 3704
	codeNotForProjected     = 3705
	codeRadius              = 3706
	codeNotGeographic       = 3726
	codeLongitudeOfArgument = 3731
	codeLatitudeOfArgument  = 3732
	codeNoLengthUnit        = 3882
)

// ErrNoGeometry returns the error for a value that a geometry column or a spatial index cannot hold.
func ErrNoGeometry() *value.Error {
	return value.Errorf(codeNoGeometry, "Cannot get geometry object from data you send to the GEOMETRY field")
}

// Function is the lower-case name of the SQL function that errors are reported for.
type Function string

func (f Function) errInvalid() error {
	return value.Errorf(codeInvalidData, "Invalid GIS data provided to function %s.", f)
}

func (f Function) errArguments() error {
	return value.Errorf(codeWrongArguments, "Incorrect arguments to %s", f)
}

func (f Function) errKind(what string, have Kind) error {
	return value.Errorf(codeUnexpectedKind, "%s value is a geometry of unexpected type %s in %s.", what, have.Upper(), f)
}

// ErrRange returns the error for an argument or a result that is out of range.
func (f Function) ErrRange(what string) error {
	return value.Errorf(codeOutOfRange, "%s value is out of range in '%s'", what, f)
}

// errUnsupported refuses the function for the arguments that format describes.
func (f Function) errUnsupported(format string, args ...any) error {
	return value.Errorf(value.CodeNotSupported, "This version of Scree doesn't yet support '%s() %s'",
		strings.ToUpper(string(f)), fmt.Sprintf(format, args...))
}

func (f Function) errTooLarge() error { return f.errUnsupported("of more than %d points", maxPoints) }
