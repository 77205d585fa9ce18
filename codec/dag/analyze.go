package dag

import "github.com/pingcap/tipb/go-tipb"

// AskOnlySizes reduces an ANALYZE request to the counts of rows, NULLs and bytes.
func AskOnlySizes(req *tipb.AnalyzeColumnsReq) { req.SampleSize, req.SketchSize = 1, 1 }

// AsksOnlySizes reports whether AskOnlySizes has been applied to req.
func AsksOnlySizes(req *tipb.AnalyzeColumnsReq) bool {
	return req.SampleSize == 1 && req.SketchSize == 1
}
