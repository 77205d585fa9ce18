// Package direct reads and writes TCP connections with system calls that bypass the Go scheduler.
package direct
