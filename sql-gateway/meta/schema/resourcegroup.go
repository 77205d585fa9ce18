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
)

// ResourceGroup says what the statements of its sessions may use, as in TiDB. Immutable once published.
type ResourceGroup struct {
	ID   int64  `json:"id"`
	Name string `json:"name"`
	// RUPerSec bounds the request units of a second in the whole cluster; 0 is no bound.
	RUPerSec uint64 `json:"ru_per_sec,omitempty"`
	// Priority is one of ast.LowPriorityValue, MediumPriorityValue and HighPriorityValue.
	Priority uint64 `json:"priority"`
	// Burstable: RUPerSec is no bound while nobody else needs the processors.
	Burstable bool `json:"burstable,omitempty"`
	// QueryLimit bounds each statement; nil: nothing does.
	QueryLimit *QueryLimit `json:"query_limit,omitempty"`
	// Background are the kinds of tasks that make room for all statements: some of backgroundTasks. Only the default group has any.
	Background []string `json:"background,omitempty"`
}

// The kinds of background tasks.
const (
	TaskDDL   = "ddl"   // rows that are read and written for ALTER TABLE and CREATE INDEX
	TaskStats = "stats" // statistics that are collected unasked

	TaskBackup = "br"        // BACKUP and RESTORE
	TaskImport = "lightning" // IMPORT INTO
)

var backgroundTasks = []string{TaskDDL, TaskStats, TaskBackup, TaskImport}

// QueryLimit says from when on a statement is a runaway query, and what is done about it. A bound of 0 is none.
type QueryLimit struct {
	ExecElapsed   time.Duration `json:"exec_elapsed,omitempty"`
	ProcessedKeys int64         `json:"processed_keys,omitempty"`
	RU            int64         `json:"ru,omitempty"`
	Action        string        `json:"action"`                 // as in SQL
	SwitchGroup   string        `json:"switch_group,omitempty"` // of SWITCH_GROUP
	// Watch is what a RunawayWatch of a runaway query knows others by; empty: there will be none.
	Watch string `json:"watch,omitempty"`
	// WatchTime is how long that holds; 0: until somebody removes it.
	WatchTime time.Duration `json:"watch_time,omitempty"`
}

// The actions of a QueryLimit.
const (
	ActionDryRun      = "DRYRUN"
	ActionCooldown    = "COOLDOWN"
	ActionKill        = "KILL"
	ActionSwitchGroup = "SWITCH_GROUP"
)

// DefaultResourceGroup is the name of the group of sessions that have no other. It always exists.
const DefaultResourceGroup = "default"

// resourceGroupNameMax is the length of a name in bytes.
const resourceGroupNameMax = 32

// Errors of TiDB.
const (
	codeResourceGroupExists  = 8248
	codeResourceGroupMissing = 8249
)

// ResourceGroupExists is TiDB's error 8248.
func ResourceGroupExists(name string) error {
	return tidbError(codeResourceGroupExists, "Resource group '%s' already exists", name)
}

// NoSuchResourceGroup is TiDB's error 8249.
func NoSuchResourceGroup(name string) error {
	return tidbError(codeResourceGroupMissing, "Unknown resource group '%s'", name)
}

// NewResourceGroup makes a group without limits.
func NewResourceGroup(name string) (*ResourceGroup, error) {
	if name == "" || strings.HasSuffix(name, " ") || len(name) > resourceGroupNameMax {
		return nil, tidbError(mysql.ErrUnknown, "the name of a resource group has 1 to %d bytes and does not end with a space", resourceGroupNameMax)
	}
	return &ResourceGroup{Name: name, Priority: ast.MediumPriorityValue, Burstable: strings.EqualFold(name, DefaultResourceGroup)}, nil
}

// With gives the group with other options; those that are not named stay.
func (g *ResourceGroup) With(options []*ast.ResourceGroupOption) (*ResourceGroup, error) {
	out := *g
	for _, o := range options {
		switch o.Tp {
		case ast.ResourceRURate:
			if o.UintValue == 0 && o.Burstable != ast.BurstableUnlimited {
				return nil, tidbError(mysql.ErrUnknown, "RU_PER_SEC must be positive, or UNLIMITED")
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
				return nil, tidbError(mysql.ErrUnknown, "only the default resource group has BACKGROUND tasks")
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
		return nil, tidbError(mysql.ErrUnknown, "QUERY_LIMIT needs one of EXEC_ELAPSED, PROCESSED_KEYS and RU")
	case l.Action == "":
		return nil, tidbError(mysql.ErrUnknown, "QUERY_LIMIT needs an ACTION: DRYRUN, COOLDOWN, KILL or SWITCH_GROUP")
	}
	return l, nil
}

func (l *QueryLimit) setRule(o *ast.ResourceGroupRunawayRuleOption) (err error) {
	switch o.Tp {
	case ast.RunawayRuleExecElapsed:
		if l.ExecElapsed, err = time.ParseDuration(o.ExecElapsed); err != nil || l.ExecElapsed <= 0 {
			return tidbError(mysql.ErrUnknown, "EXEC_ELAPSED = %q is not a positive duration such as '60s'", o.ExecElapsed)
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
		return tidbError(mysql.ErrUnknown, "DURATION = %q of WATCH is not a duration of a second or more, such as '10m'", o.Duration)
	}
	return nil
}

// readBackground reads BACKGROUND = (TASK_TYPES = 'ddl,stats').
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

// BackgroundText prints the background tasks with their texts in quotes of the given kind; empty for none.
func (g *ResourceGroup) BackgroundText(quote string) string {
	if len(g.Background) == 0 {
		return ""
	}
	return "TASK_TYPES=" + quote + strings.Join(g.Background, ",") + quote
}

// Rate is RU_PER_SEC as TiDB shows it.
func (g *ResourceGroup) Rate() string {
	if g.RUPerSec == 0 {
		return "UNLIMITED"
	}
	return fmt.Sprint(g.RUPerSec)
}

// PriorityName is PRIORITY as SQL has it.
func (g *ResourceGroup) PriorityName() string { return ast.PriorityValueToName(g.Priority) }

// Text prints the limit with the options separated by sep and texts in quotes of the given kind.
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

// HasResourceGroups reports whether somebody has made or altered a resource group.
func (s *Snapshot) HasResourceGroups() bool { return len(s.resourceGroups) > 0 }

// ResourceGroup finds a resource group, nil if there is none.
func (s *Snapshot) ResourceGroup(name string) *ResourceGroup {
	if g := s.resourceGroups[strings.ToLower(name)]; g != nil {
		return g
	}
	if strings.EqualFold(name, DefaultResourceGroup) {
		return defaultResourceGroup
	}
	return nil
}

// defaultResourceGroup is that of a cluster in which nobody has altered it.
var defaultResourceGroup = &ResourceGroup{Name: DefaultResourceGroup, Priority: ast.MediumPriorityValue, Burstable: true}

// ResourceGroups lists the resource groups by name.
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
