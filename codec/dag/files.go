package dag

import "errors"

// Files is the data of a RequestFiles. As with writes, it is a zero byte followed by byte strings, each with its length.
type Files struct {
	// Plan is a tipb.DAGRequest, whose table scan stands for Task.
	Plan []byte
	// Task names parts of files. Signature proves that a gateway has made both.
	Task, Signature []byte
}

var errMalformedFiles = errors.New("malformed request for files")

// Encode returns the data of the request.
func (f Files) Encode() []byte {
	return appendString(appendString(appendString([]byte{0}, f.Plan), f.Task), f.Signature)
}

// DecodeFiles is the inverse of Files.Encode. The result aliases data.
func DecodeFiles(data []byte) (f Files, err error) {
	if len(data) == 0 || data[0] != 0 {
		return f, errMalformedFiles
	}
	data = data[1:]
	for _, part := range []*[]byte{&f.Plan, &f.Task, &f.Signature} {
		if *part, data, err = cutString(data); err != nil {
			return Files{}, errMalformedFiles
		}
	}
	return f, nil
}
