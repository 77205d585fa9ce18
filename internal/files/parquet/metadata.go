package parquet

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/scree-db/scree/internal/files/arrowfile"
)

// Keys of the metadata in which Arrow and pandas keep what Parquet's schema cannot express.
const (
	ArrowKey  = "ARROW:schema"
	PandasKey = "pandas"
)

// RangeIndex is the index of a pandas data frame whose values are evenly spaced. Only the metadata has it.
type RangeIndex struct {
	// Name is empty if the index has none.
	Name              string
	Start, Stop, Step int64
}

// PandasRangeIndex returns the range index that the value of PandasKey describes, or nil if there is none.
func PandasRangeIndex(metadata string) (*RangeIndex, error) {
	var frame struct {
		Indexes []json.RawMessage `json:"index_columns"`
	}
	if err := json.Unmarshal([]byte(metadata), &frame); err != nil {
		return nil, err
	}
	if len(frame.Indexes) != 1 || frame.Indexes[0][0] != '{' { // a string is the name of a stored column
		return nil, nil
	}
	var index struct {
		Kind              string
		Name              any
		Start, Stop, Step int64
	}
	if err := json.Unmarshal(frame.Indexes[0], &index); err != nil {
		return nil, err
	}
	if index.Kind != "range" || index.Step == 0 {
		return nil, errors.New("the index is not a valid range")
	}
	r := &RangeIndex{Start: index.Start, Stop: index.Stop, Step: index.Step}
	if index.Name != nil {
		r.Name = fmt.Sprint(index.Name)
	}
	return r, nil
}

// Len returns the number of values.
func (r *RangeIndex) Len() uint64 {
	switch {
	case r.Step > 0 && r.Start < r.Stop:
		return (uint64(r.Stop-r.Start)-1)/uint64(r.Step) + 1
	case r.Step < 0 && r.Start > r.Stop:
		return (uint64(r.Start-r.Stop)-1)/uint64(-r.Step) + 1
	}
	return 0
}

// ArrowField holds those properties of an Arrow field that its Parquet column lacks.
type ArrowField = arrowfile.Field

// ArrowFields decodes the value of ArrowKey, a schema message of Arrow's IPC format.
func ArrowFields(metadata string) ([]ArrowField, error) {
	message, err := base64.StdEncoding.DecodeString(metadata)
	if err != nil {
		return nil, err
	}
	return arrowfile.Fields(message)
}
