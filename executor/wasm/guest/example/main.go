// Command example is the WebAssembly module of docs/guides/plugins.md: a scalar function, an aggregate and a decoder for protobuf
// values.
package main

// main is never called: the module is a library.
func main() {}
