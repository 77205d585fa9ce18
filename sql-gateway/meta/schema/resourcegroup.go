package schema

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// ResourceGroup limits the resources that the statements of its sessions may use, as in TiDB. It is immutable once published.
type ResourceGroup struct {
	ID   int64  `json:"id"`
	Name string `json:"name"`
	// RUPerSec is the cluster-wide limit in request units per second; 0 means unlimited.
	RUPerSec uint64 `json:"ru_per_sec,omitempty"`
	// Priority is one of ast.LowPriorityValue, MediumPriorityValue and HighPriorityValue.
	Priority uint64 `json:"priority"`
	// Burstable lets the group exceed RUPerSec while no other group runs statements on the gateway.
	Burstable bool `json:"burstable,omitempty"`
	// QueryLimit limits each statement; nil means no limit.
	QueryLimit *QueryLimit `json:"query_limit,omitempty"`
	// Background lists the task types, from backgroundTasks, that yield to all statements. Only the default group can set it.
	Background []string `json:"background,omitempty"`
}

// Background task types.
const (
	TaskDDL   = "ddl"   // backfills of ALTER TABLE and CREATE INDEX
	TaskStats = "stats" // automatic statistics collection

	TaskBackup = "br"        // BACKUP and RESTORE
	TaskImport = "lightning" // IMPORT INTO
)

var backgroundTasks = []string{TaskDDL, TaskStats, TaskBackup, TaskImport}

// QueryLimit defines the thresholds at which a statement is a runaway query, and the action to take. A threshold of 0 is disabled.
type QueryLimit struct {
	ExecElapsed   time.Duration `json:"exec_elapsed,omitempty"`
	ProcessedKeys int64         `json:"processed_keys,omitempty"`
	RU            int64         `json:"ru,omitempty"`
	Action        string        `json:"action"`                 // as in SQL
	SwitchGroup   string        `json:"switch_group,omitempty"` // the target of SWITCH_GROUP
	// Watch is the match type (EXACT, SIMILAR or PLAN) of the RunawayWatch created for a runaway query. If it is empty, no watch is
	// created.
	Watch string `json:"watch,omitempty"`
	// WatchTime is how long the watch lasts; 0 means until it is removed.
	WatchTime time.Duration `json:"watch_time,omitempty"`
}

// The actions of a QueryLimit.
const (
	ActionDryRun      = "DRYRUN"
	ActionCooldown    = "COOLDOWN"
	ActionKill        = "KILL"
	ActionSwitchGroup = "SWITCH_GROUP"
)

// DefaultResourceGroup names the group of sessions that are not assigned to another one. It always exists.
const DefaultResourceGroup = "default"

// resourceGroupNameMax is the maximum length of a name in bytes.
const resourceGroupNameMax = 32

// TiDB's error codes.
const (
	codeResourceGroupExists  = 8248
	codeResourceGroupMissing = 8249
)

// ResourceGroupExists is TiDB's error 8248.
func ResourceGroupExists(name string) error {
	return sqlerr.Errorf(codeResourceGroupExists, "Resource group '%s' already exists", name)
}

// NoSuchResourceGroup is TiDB's error 8249.
func NoSuchResourceGroup(name string) error {
	return sqlerr.Errorf(codeResourceGroupMissing, "Unknown resource group '%s'", name)
}

// NewResourceGroup returns a group without limits.
func NewResourceGroup(name string) (*ResourceGroup, error) {
	if name == "" || strings.HasSuffix(name, " ") || len(name) > resourceGroupNameMax {
		return nil, sqlerr.Errorf(mysql.ErrUnknown,
			"a resource group name must be 1 to %d bytes long and must not end with a space", resourceGroupNameMax)
	}
	return &ResourceGroup{Name: name, Priority: ast.MediumPriorityValue, Burstable: strings.EqualFold(name, DefaultResourceGroup)}, nil
}

// With returns a copy of the group with the options applied. Other settings are unchanged.
func (g *ResourceGroup) With(options []*ast.ResourceGroupOption) (*ResourceGroup, error) {
	out := *g
	for _, o := range options {
		switch o.Tp {
		case ast.ResourceRURate:
			if o.UintValue == 0 && o.Burstable != ast.BurstableUnlimited {
				return nil, sqlerr.Errorf(mysql.ErrUnknown, "RU_PER_SEC must be positive, or UNLIMITED")
			}
			out.RUPerSec = o.UintValue
		case ast.ResourcePriority:
			out.Priority = o.UintValue
		case ast.ResourceBurstable:
			if o.Burstable == ast.BurstableUnlimited {
				return nil, NotSupported("BURSTABLE = UNLIMITED of a resource group (RU_PER_SEC = UNLIMITED is no limit)")
			}
			out.Burstable = o.Burstable == ast.BurstableModerated
		case ast.ResourceGroupRunaway:
			var err error
			if out.QueryLimit, err = newQueryLimit(o.RunawayOptionList); err != nil {
				return nil, err
			}
		case ast.ResourceGroupBackground:
			if !strings.EqualFold(g.Name, DefaultResourceGroup) {
				return nil, sqlerr.Errorf(mysql.ErrUnknown, "only the default resource group has BACKGROUND tasks")
			}
			var err error
			if out.Background, err = readBackground(o.BackgroundOptions); err != nil {
				return nil, err
			}
		default:
			return nil, NotSupported("CPU and IO bandwidth of a resource group")
		}
	}
	return &out, nil
}

func newQueryLimit(options []*ast.ResourceGroupRunawayOption) (*QueryLimit, error) {
	if len(options) == 0 {
		return nil, nil
	}
	l := new(QueryLimit)
	for _, o := range options {
		switch o.Tp {
		case ast.RunawayRule:
			if err := l.setRule(o.RuleOption); err != nil {
				return nil, err
			}
		case ast.RunawayAction:
			if o.ActionOption.Type != ast.RunawayActionNone {
				l.Action, l.SwitchGroup = o.ActionOption.Type.String(), o.ActionOption.SwitchGroupName.O
			}
		case ast.RunawayWatch:
			if err := l.setWatch(o.WatchOption); err != nil {
				return nil, err
			}
		}
	}
	switch {
	case l.ExecElapsed == 0 && l.ProcessedKeys == 0 && l.RU == 0:
		return nil, sqlerr.Errorf(mysql.ErrUnknown, "QUERY_LIMIT needs one of EXEC_ELAPSED, PROCESSED_KEYS and RU")
	case l.Action == "":
		return nil, sqlerr.Errorf(mysql.ErrUnknown, "QUERY_LIMIT needs an ACTION: DRYRUN, COOLDOWN, KILL or SWITCH_GROUP")
	}
	return l, nil
}

func (l *QueryLimit) setRule(o *ast.ResourceGroupRunawayRuleOption) (err error) {
	switch o.Tp {
	case ast.RunawayRuleExecElapsed:
		if l.ExecElapsed, err = time.ParseDuration(o.ExecElapsed); err != nil || l.ExecElapsed <= 0 {
			return sqlerr.Errorf(mysql.ErrUnknown, "EXEC_ELAPSED = %q is not a positive duration such as '60s'", o.ExecElapsed)
		}
	case ast.RunawayRuleProcessedKeys:
		l.ProcessedKeys = o.ProcessedKeys
	case ast.RunawayRuleRequestUnit:
		l.RU = o.RequestUnit
	}
	return nil
}

func (l *QueryLimit) setWatch(o *ast.ResourceGroupRunawayWatchOption) (err error) {
	l.Watch = o.Type.String()
	if o.Duration == "" {
		return nil
	}
	if l.WatchTime, err = time.ParseDuration(o.Duration); err != nil || l.WatchTime < time.Second {
		return sqlerr.Errorf(mysql.ErrUnknown, "DURATION = %q of WATCH is not a duration of a second or more, such as '10m'", o.Duration)
	}
	return nil
}

// readBackground parses BACKGROUND = (TASK_TYPES = 'ddl,stats').
func readBackground(options []*ast.ResourceGroupBackgroundOption) (tasks []string, err error) {
	for _, o := range options {
		if o.Type != ast.BackgroundOptionTaskNames {
			return nil, NotSupported("UTILIZATION_LIMIT of BACKGROUND tasks")
		}
		for name := range strings.SplitSeq(o.StrValue, ",") {
			name = strings.ToLower(strings.TrimSpace(name))
			switch {
			case name == "":
			case !slices.Contains(backgroundTasks, name):
				return nil, NotSupported("the BACKGROUND task type '%s' (there are %s)", name, strings.Join(backgroundTasks, ", "))
			case !slices.Contains(tasks, name):
				tasks = append(tasks, name)
			}
		}
	}
	return tasks, nil
}

// BackgroundText formats the TASK_TYPES option with the given quote character, or returns "" if there are no background tasks.
func (g *ResourceGroup) BackgroundText(quote string) string {
	if len(g.Background) == 0 {
		return ""
	}
	return "TASK_TYPES=" + quote + strings.Join(g.Background, ",") + quote
}

// Rate formats RU_PER_SEC as TiDB does.
func (g *ResourceGroup) Rate() string {
	if g.RUPerSec == 0 {
		return "UNLIMITED"
	}
	return fmt.Sprint(g.RUPerSec)
}

// PriorityName returns the SQL keyword for the group's priority.
func (g *ResourceGroup) PriorityName() string { return ast.PriorityValueToName(g.Priority) }

// Text formats the limit's options, separated by sep and with strings enclosed in quote.
func (l *QueryLimit) Text(sep, quote string) string {
	if l == nil {
		return ""
	}
	var parts []string
	if l.ExecElapsed > 0 {
		parts = append(parts, "EXEC_ELAPSED="+quote+l.ExecElapsed.String()+quote)
	}
	if l.ProcessedKeys > 0 {
		parts = append(parts, fmt.Sprintf("PROCESSED_KEYS=%d", l.ProcessedKeys))
	}
	if l.RU > 0 {
		parts = append(parts, fmt.Sprintf("RU=%d", l.RU))
	}
	action := "ACTION=" + l.Action
	if l.Action == ActionSwitchGroup {
		action += "(" + sqlquote.Identifier(l.SwitchGroup) + ")"
	}
	parts = append(parts, action)
	switch {
	case l.Watch == "":
	case l.WatchTime == 0:
		parts = append(parts, "WATCH="+l.Watch+" DURATION=UNLIMITED")
	default:
		parts = append(parts, "WATCH="+l.Watch+" DURATION="+quote+l.WatchTime.String()+quote)
	}
	return strings.Join(parts, sep)
}

// CreateResourceGroupText prints a group as SHOW CREATE RESOURCE GROUP does.
func CreateResourceGroupText(g *ResourceGroup) string {
	text := "CREATE RESOURCE GROUP " + sqlquote.Identifier(g.Name) + " RU_PER_SEC=" + g.Rate() + ", PRIORITY=" + g.PriorityName()
	if g.Burstable {
		text += ", BURSTABLE"
	}
	if g.QueryLimit != nil {
		text += ", QUERY_LIMIT=(" + g.QueryLimit.Text(" ", `"`) + ")"
	}
	if tasks := g.BackgroundText(`"`); tasks != "" {
		text += ", BACKGROUND=(" + tasks + ")"
	}
	return text
}

// HasResourceGroups reports whether any resource group is stored: one was created, or the default group was altered.
func (s *Snapshot) HasResourceGroups() bool { return len(s.resourceGroups) > 0 }

// ResourceGroup returns the named resource group, or nil.
func (s *Snapshot) ResourceGroup(name string) *ResourceGroup {
	if g := s.resourceGroups[strings.ToLower(name)]; g != nil {
		return g
	}
	if strings.EqualFold(name, DefaultResourceGroup) {
		return defaultResourceGroup
	}
	return nil
}

// defaultResourceGroup is the definition of the default group until it is altered.
var defaultResourceGroup = &ResourceGroup{Name: DefaultResourceGroup, Priority: ast.MediumPriorityValue, Burstable: true}

// ResourceGroups returns all resource groups, sorted by name.
func (s *Snapshot) ResourceGroups() []*ResourceGroup {
	all := slices.Collect(maps.Values(s.resourceGroups))
	if s.resourceGroups[DefaultResourceGroup] == nil {
		all = append(all, defaultResourceGroup)
	}
	slices.SortFunc(all, func(a, b *ResourceGroup) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// PutResourceGroup adds or replaces a resource group.
func (s *Snapshot) PutResourceGroup(g *ResourceGroup) {
	all := maps.Clone(s.resourceGroups)
	if all == nil {
		all = make(map[string]*ResourceGroup)
	}
	all[strings.ToLower(g.Name)] = g
	s.resourceGroups = all
}

// DropResourceGroup removes a resource group.
func (s *Snapshot) DropResourceGroup(name string) {
	s.resourceGroups = maps.Clone(s.resourceGroups)
	delete(s.resourceGroups, strings.ToLower(name))
}
