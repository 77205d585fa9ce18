package pd

import (
	"net/http"

	"github.com/scree-db/scree/internal/setting"
)

// Process is the process in which a placement driver runs. It defines the configuration keys.
type Process interface {
	// Handler serves the process's configuration and log, at paths relative to apiPrefix.
	http.Handler
	// CheckOverride validates a change, and returns it with the canonical name and value.
	CheckOverride(change setting.Override) (setting.Override, error)
	// DriverConfig returns the placement driver's configuration with the overrides applied.
	DriverConfig(overrides setting.Overrides) Config
}
