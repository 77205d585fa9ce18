// Package hotspot measures the request load on each region of a store. The store reports its hottest regions to the placement
// driver (Recorder.Report), which spreads them over the stores. A single region with too much of the load is split first, at a key
// that divides its requests evenly (load-based splitting; Recorder.Splits). A region that ties the commits of many tenants together
// is split between them (Aligner).
package hotspot
