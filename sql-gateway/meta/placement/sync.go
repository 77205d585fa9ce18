package placement

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Sync keeps the rules of the placement driver at what the schema says. They follow from the schema alone, so that any gateway can make up
// for what another one has not done. Safe for concurrent use.
type Sync struct {
	Driver Driver

	mu   sync.Mutex
	last []byte // the rules that the driver has, as JSON; nil: not known
}

// Do sends the rules of a schema if they have changed.
func (s *Sync) Do(ctx context.Context, now *schema.Snapshot) error {
	groups, err := Groups(now)
	if err != nil {
		return err
	}
	text, err := encode(groups)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last == nil {
		there, err := s.Driver.Placement(ctx)
		if err != nil {
			return fmt.Errorf("read placement rules: %w", err)
		}
		if s.last, err = encode(there); err != nil {
			return err
		}
	}
	if bytes.Equal(text, s.last) {
		return nil
	}
	if err := s.Driver.SetPlacement(ctx, now.Version, groups); err != nil {
		s.last = nil
		return fmt.Errorf("write placement rules: %w", err)
	}
	s.last = text
	return nil
}

// Check has Do look at what the driver really has: another gateway may have changed it.
func (s *Sync) Check(ctx context.Context, now *schema.Snapshot) error {
	s.mu.Lock()
	s.last = nil
	s.mu.Unlock()
	return s.Do(ctx, now)
}

func encode(groups []*pdhttp.GroupBundle) ([]byte, error) {
	slices.SortFunc(groups, func(a, b *pdhttp.GroupBundle) int { return cmp.Compare(a.ID, b.ID) })
	return json.Marshal(groups)
}
