package parquet

import (
	"bytes"
	"errors"
	"io"
)

var errConcatenated = errors.New("the file consists of several Parquet files, which cannot be concatenated: import them separately")

// checkSingleFile fails if one file ends and another begins between the last column chunk and the footer. The footer of the last
// file would describe the pages of the first one, and the others would be skipped.
func (f *File) checkSingleFile(footerStart int64) error {
	const (
		boundary = Magic + Magic
		stride   = 64 << 10
	)
	end := int64(0)
	for _, group := range f.groups {
		for _, chunk := range group.Columns {
			end = max(end, chunk.start()+chunk.MetaData.CompressedSize)
		}
	}
	if footerStart-end < end-int64(len(boundary)) { // too little for the rest of one file and another of this size: indexes
		return nil
	}
	buffer := make([]byte, stride+len(boundary))
	for at := end; at < footerStart; at += stride {
		n, err := f.r.ReadAt(buffer[:min(int64(len(buffer)), footerStart-at)], at)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if bytes.Contains(buffer[:n], []byte(boundary)) {
			return errConcatenated
		}
	}
	return nil
}
