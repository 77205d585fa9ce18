package instances

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/scree-db/scree/internal/setting"
)

// configTimeout is how long an instance has to report or reload its configuration.
const configTimeout = 5 * time.Second

// Config is an instance's report of its configuration.
type Config struct {
	Instance
	Items []setting.Item
	// Err names the instance and says why it has not reported, or has not applied a change.
	Err error
}

// Configs returns the configuration in force of every instance.
func (c *Client) Configs(ctx context.Context) ([]Config, error) {
	list, err := c.List(ctx)
	if err != nil {
		return nil, err
	}
	configs := c.readConfigs(ctx, list, http.MethodGet, "/config/items")
	for i, config := range configs {
		if config.Err != nil {
			configs[i].Err = fmt.Errorf("cannot read the configuration of %s: %w", config.Instance, config.Err)
		}
	}
	return configs, context.Cause(ctx)
}

func (c *Client) readConfigs(ctx context.Context, list []Instance, method, route string) []Config {
	configs := make([]Config, len(list))
	Each(list, func(i int, in Instance) {
		ctx, cancel := context.WithTimeout(ctx, configTimeout)
		defer cancel()
		body, err := c.Fetch(ctx, in, method, in.Path(route))
		if err == nil {
			err = json.Unmarshal(body, &configs[i].Items)
		}
		configs[i].Instance, configs[i].Err = in, err
	})
	return configs
}

// SetConfig stores a change, which names either a type or an instance, and has the instances concerned apply it. It returns their
// results, each with the changed item alone. The change is stored even if some of them have an error.
func (c *Client) SetConfig(ctx context.Context, change setting.Override) ([]Config, error) {
	list, err := c.List(ctx)
	if err != nil {
		return nil, err
	}
	if change.Type == "" {
		if change.Type, err = c.typeOf(ctx, list, change); err != nil {
			return nil, err
		}
	}
	stored, err := c.pd.ChangeOverrides(ctx, []setting.Override{change})
	if err != nil {
		return nil, err
	}
	if len(stored) != 1 {
		return nil, fmt.Errorf("the placement driver has confirmed %d changes instead of one", len(stored))
	}
	change = stored[0]
	list = slices.DeleteFunc(list, func(in Instance) bool {
		return in.Type != change.Type || change.Instance != "" && in.Addr != change.Instance
	})
	configs := c.readConfigs(ctx, list, http.MethodPost, "/config/reload")
	for i := range configs {
		config := &configs[i]
		config.Items = slices.DeleteFunc(config.Items, func(item setting.Item) bool { return item.Name != change.Name })
		if err := config.checkApplied(change); err != nil {
			config.Err = fmt.Errorf("%s has not applied the change of %s: %w", config.Instance, change.Name, err)
		}
	}
	return configs, nil
}

func (c *Config) checkApplied(change setting.Override) error {
	switch {
	case c.Err != nil:
		return fmt.Errorf("%w; it will once it runs and reaches the placement driver", c.Err)
	case len(c.Items) == 0:
		return errors.New("its release lacks the key; it will after an upgrade")
	case c.Items[0].Problem != "":
		return errors.New(c.Items[0].Problem)
	case change.Value != nil && c.Items[0].Source != setting.FromOverride:
		return fmt.Errorf("it still has the value %q", c.Items[0].Value)
	}
	return nil
}

// typeOf returns the type of the instance that a change names. Overrides can also be removed for an instance that has left.
func (c *Client) typeOf(ctx context.Context, list []Instance, change setting.Override) (string, error) {
	if i := slices.IndexFunc(list, func(in Instance) bool { return in.Addr == change.Instance }); i >= 0 {
		return list[i].Type, nil
	}
	if change.Value == nil && change.Instance != "" {
		stored, err := c.pd.Overrides(ctx)
		if err != nil {
			return "", err
		}
		if i := slices.IndexFunc(stored, func(o setting.Override) bool { return o.Instance == change.Instance }); i >= 0 {
			return stored[i].Type, nil
		}
	}
	return "", fmt.Errorf("instance %s is not found in this cluster", change.Instance)
}
