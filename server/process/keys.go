package process

import (
	"encoding"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/internal/spelling"
	"github.com/scree-db/scree/server/authz"
)

// This file addresses the fields of a Config by their dotted key names, for online configuration.

// dynamicKeys are the keys that can change while a process runs. online.apply and pd.Core put them into effect.
var dynamicKeys = []string{
	"log.level", "memory-limit", "query-memory-limit", "coprocessor.memory-limit",
	"server.snap-io-max-bytes-per-sec", "storage.gc-cpu-percent", "storage.disabled-optimizations", "raft.split-qps-threshold",
	"pd.max-replicas", "pd.max-store-down-time", "pd.location-labels",
	"pd.max-merge-region-size", "pd.split-merge-interval", "pd.merge-schedule-limit",
}

// keyAliases maps the names of TiKV and PD to Scree's. A key of the section pd may also be written without the section.
var keyAliases = map[string]string{
	"log-level":                           "log.level",
	"memory-usage-limit":                  "memory-limit",
	"server.snap-max-write-bytes-per-sec": "server.snap-io-max-bytes-per-sec",
	"split.qps-threshold":                 "raft.split-qps-threshold",
	"replication.max-replicas":            "pd.max-replicas",
	"replication.location-labels":         "pd.location-labels",
	"schedule.max-store-down-time":        "pd.max-store-down-time",
	"schedule.max-merge-region-size":      "pd.max-merge-region-size",
	"schedule.split-merge-interval":       "pd.split-merge-interval",
	"schedule.merge-schedule-limit":       "pd.merge-schedule-limit",
}

// canonicalKey returns the name that a key has in the configuration file.
func canonicalKey(name string) string {
	if key, ok := keyAliases[name]; ok {
		return key
	}
	if _, ok := new(Config).fields()["pd."+name]; ok {
		return "pd." + name
	}
	return name
}

// InstanceTypesOf returns the types of instances that read a key, which may be given by any of its names.
func InstanceTypesOf(name string) []string {
	return slices.Clone(typesOf(canonicalKey(strings.ToLower(name))))
}

var instanceTypes = []string{setting.Gateway, setting.PD, setting.Store}

// typesOf returns the types of instances that read a key.
func typesOf(key string) []string {
	hasPrefix := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(key, p) })
	}
	switch {
	case hasPrefix("pd.endpoints", "query-memory-limit", "server.labels", "secure-file-priv", "security.s3-"):
		return []string{setting.Gateway, setting.Store}
	case hasPrefix("pd."):
		return []string{setting.PD}
	case hasPrefix("stores", "server.", "storage.", "raft.", "coprocessor.", "columnar."):
		return []string{setting.Store}
	case hasPrefix("compatibility", "server-version", "default-collations", "graceful-wait", "log-bin", "socket", "flight-sql",
		"log.slow-", "log.audit-", "security.ssl-", "security.skip-grant-table", "proxy-protocol."):
		return []string{setting.Gateway}
	}
	return instanceTypes
}

// fields returns the fields of c by key name. Setting one changes c.
func (c *Config) fields() map[string]reflect.Value {
	all := make(map[string]reflect.Value)
	var visit func(table reflect.Value, prefix string)
	visit = func(table reflect.Value, prefix string) {
		for i := range table.NumField() {
			name, _, _ := strings.Cut(table.Type().Field(i).Tag.Get("toml"), ",")
			switch f := table.Field(i); {
			case name == "" || name == "-":
			case f.Kind() == reflect.Struct:
				visit(f, prefix+name+".")
			default:
				all[prefix+name] = f
			}
		}
	}
	visit(reflect.ValueOf(c).Elem(), "")
	return all
}

// set parses and assigns the value of a dynamic key. It does not check the range.
func (c *Config) set(key, text string) error {
	if !slices.Contains(dynamicKeys, key) {
		return fmt.Errorf("%s cannot be changed online by this release", key)
	}
	var err error
	switch field := c.fields()[key].Addr().Interface().(type) {
	case encoding.TextUnmarshaler:
		err = field.UnmarshalText([]byte(text))
	case *string:
		*field = strings.ToLower(text)
	case *[]string:
		*field = strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
	case *int:
		if *field, err = strconv.Atoi(text); err != nil {
			err = fmt.Errorf("%q is not an integer", text)
		}
	default:
		err = fmt.Errorf("values of type %T are not supported", field)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

// redacted replaces secrets in the configuration and the log.
const redacted = "<redacted>"

// withoutSecrets returns a copy of c without token hashes, and without the arguments of commands that print a master key.
func (c Config) withoutSecrets() Config {
	c.Security.Clients = slices.Clone(c.Security.Clients)
	for i := range c.Security.Clients {
		if client := &c.Security.Clients[i]; client.TokenSHA256 != "" {
			client.TokenSHA256 = redacted
		}
	}
	for _, key := range []*masterKeyConfig{&c.Security.Encryption.MasterKey, &c.Security.Encryption.PreviousMasterKey} {
		if len(key.Command) > 1 {
			key.Command = []string{key.Command[0], redacted}
		}
	}
	return c
}

// formatValue writes the value of a field as set reads it. Lists are separated by commas.
func formatValue(field reflect.Value) string {
	var parts []string
	switch v := field.Interface().(type) {
	case []string:
		parts = v
	case map[string]string:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, key+"="+v[key])
		}
	case []authz.Client:
		for _, c := range v {
			parts = append(parts, fmt.Sprintf("{name=%q token-sha256=%q read=%q write=%q admin=%t}",
				c.Name, c.TokenSHA256, c.Read, c.Write, c.Admin))
		}
	default:
		return fmt.Sprint(v)
	}
	return strings.Join(parts, ",")
}

// The least values of memory limits that are accepted online. A forgotten unit would otherwise disable every process at once.
const (
	onlineMemoryMin      = 256 << 20
	onlineQueryMemoryMin = 1 << 20
)

// checkOverride validates a change, and returns it with the canonical name and value.
func checkOverride(change setting.Override) (setting.Override, error) {
	if !slices.Contains(instanceTypes, change.Type) {
		return change, fmt.Errorf("unknown type %q: want %s", change.Type, strings.Join(instanceTypes, ", "))
	}
	c, given := DefaultConfig(), strings.ToLower(change.Name)
	fields, key := c.fields(), canonicalKey(given)
	switch _, known := fields[key]; {
	case !known:
		return change, fmt.Errorf("unknown configuration key %s%s", given, spelling.DidYouMean(given, slices.Sorted(maps.Keys(fields))))
	case !slices.Contains(dynamicKeys, key):
		return change, fmt.Errorf("%s cannot be changed online: set it in the configuration file and restart the process", key)
	case !slices.Contains(typesOf(key), change.Type):
		return change, fmt.Errorf("%s is a key of %s, not of %s", key, strings.Join(typesOf(key), " and "), change.Type)
	}
	if change.Name = key; strings.HasPrefix(key, "pd.") {
		change.Instance = "" // the value must not depend on which member leads
	}
	if change.Value == nil {
		return change, nil
	}
	text := strings.TrimSpace(*change.Value)
	if _, err := strconv.Atoi(text); err == nil && key == "pd.max-merge-region-size" && given != key {
		text += "MiB" // PD's unit, for PD's name
	}
	if err := c.setChecked(key, text); err != nil {
		return change, err
	}
	text = formatValue(fields[key])
	change.Value = &text
	return change, nil
}

// SetMemoryLimit sets memory-limit in a valid Config. Like an online change, it refuses a value whose unit was probably forgotten.
func (c *Config) SetMemoryLimit(text string) error { return c.setChecked("memory-limit", text) }

// setChecked is set for a valid Config, which it requires to remain valid.
func (c *Config) setChecked(key, text string) error {
	if err := c.set(key, text); err != nil {
		return err
	}
	errs := []error{c.Check()}
	switch {
	case key == "memory-limit" && c.MemoryLimit != 0:
		within(&errs, key, c.MemoryLimit, onlineMemoryMin, 1<<50)
	case key == "query-memory-limit" && c.QueryMemoryLimit != 0:
		within(&errs, key, c.QueryMemoryLimit, onlineQueryMemoryMin, 1<<50)
	case key == "pd.location-labels" && len(c.PD.LocationLabels) == 0:
		errs = append(errs, errors.New("pd.location-labels is empty"))
	}
	return errors.Join(errs...)
}

// overridden is a configuration with overrides applied.
type overridden struct {
	Config
	applied  map[string]bool   // the keys whose value is that of an override
	problems map[string]string // by key: why its override, or a part of it, is not applied
}

// withOverrides applies the overrides that concern a process, in order. It skips values that this release does not accept. Of a
// list, it skips only the items that it does not accept.
func (c Config) withOverrides(list setting.Overrides, concerns func(setting.Override) bool) overridden {
	out := overridden{c, make(map[string]bool), make(map[string]string)}
	for _, o := range list {
		if o.Value == nil || !concerns(o) {
			continue
		}
		next := out.Config
		if err := next.setChecked(o.Name, *o.Value); err != nil {
			out.problems[o.Name] = err.Error()
			if known := out.knownItems(o.Name, *o.Value); known != "" && next.setChecked(o.Name, known) == nil {
				out.Config, out.applied[o.Name] = next, true
				out.problems[o.Name] += "; the other names are applied"
			}
			continue
		}
		out.Config, out.applied[o.Name] = next, true
		delete(out.problems, o.Name)
	}
	return out
}

// knownItems returns the items of a stored list that are valid by themselves. It returns "" for a key that is not a list.
func (c Config) knownItems(key, text string) string {
	if c.fields()[key].Kind() != reflect.Slice {
		return ""
	}
	invalid := func(item string) bool { return c.setChecked(key, item) != nil }
	return strings.Join(slices.DeleteFunc(strings.Split(text, ","), invalid), ",")
}
