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

// Sync keeps the placement driver's rules in line with the schema. The rules depend on the schema alone, so any gateway can
// complete an update that another one missed.
//
// It is safe for concurrent use. mu guards last and is held during requests to the driver.
type Sync struct {
	Driver Driver

	mu   sync.Mutex
	last []byte // the driver's rules as JSON; nil if unknown
}

// Do sends the rules of a schema to the driver if they differ from the last known ones.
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

// Check is like Do, but first rereads the driver's rules, which another gateway may have changed.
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
