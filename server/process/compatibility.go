package process

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/scree-db/scree/sql-gateway/meta/compat"
)

// compatibility returns the settings for a new cluster. The configuration must have passed Check.
func (c *Config) compatibility() compat.Settings {
	settings, _ := compat.Preset(c.Compatibility) // checked
	settings.DefaultCollations = cmp.Or(c.DefaultCollations, settings.DefaultCollations)
	return settings
}

func (c *Config) checkCompatibility() error {
	_, err := compat.Preset(c.Compatibility)
	if name := c.DefaultCollations; name != "" && name != compat.BinaryCollations && name != compat.MySQLCollations {
		err = errors.Join(err, fmt.Errorf("unknown default-collations %q: want binary or mysql", name))
	}
	return errors.Join(err, compat.CheckVersion(c.ServerVersion))
}
