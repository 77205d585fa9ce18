package process

import (
	"errors"
	"fmt"

	"github.com/scree-db/scree/sql-gateway/meta/compat"
)

// mysqlCollations is the value of default-collations that gives the character sets MySQL's own.
const mysqlCollations = "mysql"

// compatibility returns the settings for a new cluster. The configuration must have passed Check.
func (c *Config) compatibility() compat.Settings {
	return compat.Settings{Mode: compat.Of(c.Compatibility), MySQLCollations: c.DefaultCollations == mysqlCollations}
}

func (c *Config) checkCompatibility() error {
	_, err := compat.Parse(c.Compatibility)
	if c.DefaultCollations != "" && c.DefaultCollations != "binary" && c.DefaultCollations != mysqlCollations {
		err = errors.Join(err, fmt.Errorf("unknown default-collations %q: want binary or mysql", c.DefaultCollations))
	}
	return errors.Join(err, compat.CheckVersion(c.ServerVersion))
}

// CheckCollations returns an error if the compatibility mode overrides default-collations. Call it only if the user has set that.
func (c *Config) CheckCollations() error {
	if settings := c.compatibility(); settings.HasMySQLCollations() && c.DefaultCollations == "binary" {
		return errors.New("compatibility mysql has MySQL's default collations: remove default-collations binary")
	}
	return nil
}
