package filetable

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/files/filescan"
)

// A store opens nothing on the word of a client. A request for files is signed, plan and all, with the private key of a gateway,
// which never leaves that gateway's memory. The store checks the signature against the public keys of the gateways that are
// registered with the placement driver. It then applies its own policy for S3 endpoints. It has no directory to read from.

// Signer returns a gateway's signature of a subject.
type Signer func(subject string) string

// subjectOf returns what is signed for a request.
func subjectOf(plan, task []byte) string {
	return fmt.Sprintf("the stores for the plan %x over the files %x", sha256.Sum256(plan), sha256.Sum256(task))
}

// Request returns the data of a dag.RequestFiles for a part of a scan. It may contain credentials.
func (s *Scan) Request(plan []byte) ([]byte, error) {
	task, err := s.task.Marshal()
	if err != nil {
		return nil, err
	}
	return dag.Files{Plan: plan, Task: task, Signature: []byte(s.sign(subjectOf(plan, task)))}.Encode(), nil
}

// Report returns the work that a store has done for its request.
func (s *Scan) Report() ([]byte, error) { return json.Marshal(s.counters.Load()) }

// Account adds the Report of a store to the counters of the scan.
func (s *Scan) Account(report []byte) error {
	var counts filescan.Counts
	if err := json.Unmarshal(report, &counts); err != nil {
		return fmt.Errorf("decode the report of a file scan: %w", err)
	}
	s.counters.Add(counts)
	return nil
}

// Store decides which requests for files a store serves.
type Store struct {
	// IsSigned reports whether a registered gateway has recently signed a subject.
	IsSigned func(ctx context.Context, signature, subject string) (bool, error)
	S3       objectstore.Policy
}

var errUnsigned = errors.New("a request for files needs the signature of a gateway")

// Accept returns the scan of a request. It decodes nothing before it has checked the signature.
func (st Store) Accept(ctx context.Context, req dag.Files) (*Scan, error) {
	switch signed, err := st.IsSigned(ctx, string(req.Signature), subjectOf(req.Plan, req.Task)); {
	case err != nil:
		return nil, err
	case !signed:
		return nil, errUnsigned
	}
	task, err := filescan.Unmarshal(req.Task)
	if err != nil {
		return nil, err
	}
	return &Scan{task: task, access: filescan.Access{Open: st.openBucket}, counters: new(filescan.Counters)}, nil
}

func (st Store) openBucket(location string) (objectstore.Store, error) {
	if _, local := objectstore.LocalPath(location); local {
		return nil, filescan.ErrNoLocalFiles
	}
	return st.S3.Open(location)
}
