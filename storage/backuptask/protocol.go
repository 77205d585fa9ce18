package backuptask

import "google.golang.org/grpc"

// The service has one method, a stream in both directions. TiKV's protocols have no messages for it, so each is a
// channel.Frame.
//
// The coordinator sends an order. The store then sends requests, and waits for the reply to each, until it sends opDone. A store
// therefore stops within one chunk when its coordinator does, and the coordinator's limits hold for all stores together. To cancel
// a task, the coordinator closes its side, and waits until the store has cleaned up and ends the stream.
const (
	service = "scree.Backup"
	method  = "Run"
)

var streamDesc = grpc.StreamDesc{StreamName: method, ServerStreams: true, ClientStreams: true}

// chunkBytes is the amount of a file that one request carries or accounts for.
const chunkBytes = 256 << 10

// order starts a stream. Without a task, it only asks what the store can do.
type order struct {
	Task
	// Access is set for a direct task.
	Access *Access `json:"access,omitempty"`
}

// The operations of requests.
const (
	opWrite   = "write"   // append the payload to the relayed file
	opRead    = "read"    // reply with the next chunk of the relayed file; an empty one is the end
	opChanges = "changes" // the same for the changes of an Import
	opRule    = "rule"    // reply with the Rule for Key, whose value is the payload
	opPace    = "pace"    // reply when the limits allow Size more bytes of a direct task
	opDone    = "done"    // has no reply
)

type request struct {
	Op   string `json:"op"`
	Key  []byte `json:"key,omitempty"`
	Size int    `json:"size,omitempty"`
	// Pairs and Bytes are the task's progress.
	Pairs int64 `json:"pairs,omitempty"`
	Bytes int64 `json:"bytes,omitempty"`
	// With opDone, Result is set after a task and Offer otherwise.
	Result *Result `json:"result,omitempty"`
	Offer  *Offer  `json:"offer,omitempty"`
}

type reply struct {
	Rule Rule `json:"rule,omitzero"`
}

// Offer says what a store can do for a job.
type Offer struct {
	// Slots is the number of tasks that the store runs at a time.
	Slots int `json:"slots"`
	// Refusal is why the store cannot access the location itself. It is empty if it can.
	Refusal string `json:"refusal,omitempty"`
}
