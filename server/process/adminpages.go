package process

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/sql-gateway/observe/diagnosis"
)

// adminPages serves the configuration and the log of a process on the HTTP port of one of its instances:
//
//	GET  /config         the values in force as a nested document, like that of TiDB, TiKV and PD
//	GET  /config/items   the same as a list of setting.Item
//	POST /config/reload  applies the overrides that the placement driver has, and answers like /config/items
//	GET  /debug/log      the end of the log
//	GET  /debug/history  the activity history
//
// Only the placement driver accepts new values, so that every change is stored.
type adminPages struct {
	*http.ServeMux
	online       *online
	instanceType string
}

var _ pd.Process = adminPages{}

func (o *online) pages(instanceType string) adminPages {
	p := adminPages{http.NewServeMux(), o, instanceType}
	p.HandleFunc("GET /config", func(w http.ResponseWriter, _ *http.Request) { reply(w, p.document(), o.log) })
	p.HandleFunc("GET /config/items", func(w http.ResponseWriter, _ *http.Request) { reply(w, o.items(instanceType), o.log) })
	p.HandleFunc("POST /config/reload", func(w http.ResponseWriter, r *http.Request) {
		if err := o.reload(r.Context()); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		reply(w, o.items(instanceType), o.log)
	})
	p.Handle("GET /debug/log", newLogPage(&o.file, o.log))
	p.Handle("GET "+diagnosis.Route, &o.activity)
	return p
}

// CheckOverride implements pd.Process.
func (adminPages) CheckOverride(change setting.Override) (setting.Override, error) {
	return checkOverride(change)
}

// DriverConfig implements pd.Process.
func (p adminPages) DriverConfig(list setting.Overrides) pd.Config {
	return p.online.driverConfig(list)
}

// document returns the values in force, nested by section. That of a placement driver also has PD's own sections.
func (p adminPages) document() map[string]any {
	c, doc := p.online.inForce(), make(map[string]any)
	for key, field := range c.fields() {
		if !slices.Contains(typesOf(key), p.instanceType) {
			continue
		}
		table, path := doc, strings.Split(key, ".")
		for _, section := range path[:len(path)-1] {
			if table[section] == nil {
				table[section] = make(map[string]any)
			}
			table = table[section].(map[string]any)
		}
		value := field.Interface()
		if _, hasUnit := value.(fmt.Stringer); hasUnit || field.Kind() == reflect.Slice && field.Type() != reflect.TypeFor[[]string]() {
			value = formatValue(field)
		}
		table[path[len(path)-1]] = value
	}
	if p.instanceType == setting.PD {
		driver := c.PD.driver(c.Raft.RegionMaxSize)
		doc["schedule"], doc["replication"] = driver.ScheduleSection(), driver.ReplicationSection()
	}
	return doc
}

func reply(w http.ResponseWriter, doc any, log *slog.Logger) {
	w.Header().Set("Content-Type", "application/json")
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	enc.SetEscapeHTML(false)
	if err := enc.Encode(doc); err != nil {
		log.Debug("write HTTP response", "err", err)
	}
}
