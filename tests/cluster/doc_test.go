// Package cluster tests the services of a whole cluster in the test's process: garbage collection, the binary log, broken links
// and monitoring. They share a package because each test binary that links a cluster takes about nine seconds of CPU time to build.
package cluster
