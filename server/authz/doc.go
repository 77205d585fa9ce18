// Package authz authorizes clients on the gRPC ports of stores and the placement driver, and on the HTTP ports.
//
// A client is identified by the common name of its certificate, or by a bearer token that it sends with each call. The cluster's
// own processes have full access. Every other client needs an entry in the configuration (see Client), which lists the keys that it
// may read or write and says whether it is an administrator. On loopback without TLS, its Unix user decides instead; see local.go.
//
// A Guard makes all decisions. methods.go lists the privilege that each RPC requires, and keys.go extracts the keys of a request.
// gRPC servers install the Guard's interceptors, and HTTP handlers are registered with the privilege that they require. Only the
// cluster's own processes may call a method that has no rule.
//
// A nil *Guard disables authorization: it allows everything and inspects nothing.
package authz
