package node

import "github.com/scree-db/scree/storage/engine"

// Data returns the store's data engine, for tests that change it without replication.
func (s *Store) Data() *engine.Engine { return s.data }
