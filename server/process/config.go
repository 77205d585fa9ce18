package process

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/BurntSushi/toml"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/engine"
)

// Config is what a configuration file may say. etc/scree.toml has every key with its default and meaning.
type Config struct {
	DataDir string `toml:"data-dir"`
	Host    string `toml:"host"`
	// AdvertiseHost is what other processes dial; empty: Host.
	AdvertiseHost string `toml:"advertise-host"`
	PortOffset    int    `toml:"port-offset"`
	Stores        int    `toml:"stores"`
	// Compatibility names the preset of a new cluster's settings, see compat.Preset; empty: MySQL's.
	Compatibility string `toml:"compatibility"`
	// ServerVersion is the version of MySQL that a gateway reports; empty: compat.Number.
	ServerVersion string `toml:"server-version"`
	// DefaultCollations is of a new cluster: binary, or mysql; empty: those of Compatibility.
	DefaultCollations string `toml:"default-collations"`
	// MemoryLimit is the soft limit of the Go runtime; 0 derives it from the machine.
	MemoryLimit size `toml:"memory-limit"`
	// QueryMemoryLimit is what all statements and pushed queries hold together; 0 derives it from the memory limit.
	QueryMemoryLimit size `toml:"query-memory-limit"`
	// GracefulWait is how long a gateway that stops lets clients end their transactions.
	GracefulWait Duration `toml:"graceful-wait-before-shutdown"`
	// LogBin has a gateway write and serve the cluster's binary log.
	LogBin bool `toml:"log-bin"`
	// Socket is the path of a Unix socket for MySQL clients; empty: there is none.
	Socket string `toml:"socket"`
	// SecureFilePriv is the directory of the files that statements may read; empty: none.
	SecureFilePriv string `toml:"secure-file-priv"`
	// FlightSQL has a gateway serve Arrow Flight SQL.
	FlightSQL bool `toml:"flight-sql"`
	// ConsoleHosts are further host names under which the console and the other HTTP ports may be opened.
	ConsoleHosts []string `toml:"console-hosts"`

	Server      serverConfig      `toml:"server"`
	Log         logConfig         `toml:"log"`
	Security    securityConfig    `toml:"security"`
	PD          pdConfig          `toml:"pd"`
	Storage     storageConfig     `toml:"storage"`
	Raft        raftConfig        `toml:"raft"`
	Coprocessor coprocessorConfig `toml:"coprocessor"`
	Columnar    columnarConfig    `toml:"columnar"`

	ProxyProtocol proxyProtocolConfig `toml:"proxy-protocol"`
}

// serverConfig is of the stores and the gateway of a process, as TiKV and TiDB have it.
type serverConfig struct {
	// Labels tell where the process is: region, zone, rack, host, or others that placement policies name.
	Labels map[string]string `toml:"labels"`
	// SnapIOMaxBytesPerSec limits the snapshots that each store sends. 0 is unlimited.
	SnapIOMaxBytesPerSec size `toml:"snap-io-max-bytes-per-sec"`
}

type logConfig struct {
	Level string `toml:"level"`
	// SlowQueryFile is the slow log's path, in the data directory unless it is absolute; empty: there is none.
	SlowQueryFile string `toml:"slow-query-file"`
	// SlowThreshold is the time from which on a statement is slow.
	SlowThreshold Duration `toml:"slow-threshold"`
	// SlowQueryFileSize is the size at which the file is renamed and a new one begun.
	SlowQueryFileSize size `toml:"slow-query-file-size"`

	// AuditFile is the audit log's path, as SlowQueryFile is the slow log's, and AuditFileSize the size at which it is rotated.
	AuditFile     string `toml:"audit-file"`
	AuditFileSize size   `toml:"audit-file-size"`
	// FileSize is the size at which scree.log is rotated.
	FileSize size `toml:"file-size"`

	files insight.Files // that the log is written to; nil: plain ones
}

// slowLog is the file of slow statements.
func (l *logConfig) slowLog(dataDir string) insight.LogFile {
	path := l.SlowQueryFile
	if path != "" && !filepath.IsAbs(path) {
		path = filepath.Join(dataDir, path)
	}
	return insight.LogFile{Path: path, MaxBytes: int64(l.SlowQueryFileSize), Files: l.files}
}

type pdConfig struct {
	// Endpoints are where stores and gateways of other processes find it.
	Endpoints []string `toml:"endpoints"`
	// Join are members that a new placement driver joins; none: it begins a cluster.
	Join             []string `toml:"join"`
	MaxReplicas      int      `toml:"max-replicas"`
	MaxStoreDownTime Duration `toml:"max-store-down-time"`
	LocationLabels   []string `toml:"location-labels"`
	// These three say when small regions are merged, as in TiKV's placement driver.
	MaxMergeRegionSize size     `toml:"max-merge-region-size"`
	SplitMergeInterval Duration `toml:"split-merge-interval"`
	MergeScheduleLimit int      `toml:"merge-schedule-limit"`
	// Keyspaces are made at the start where they are missing; they are never removed.
	Keyspaces []string `toml:"keyspaces"`
	// These three are described in pd.EtcdConfig.
	ElectionTimeout   Duration `toml:"election-timeout"`
	Lease             Duration `toml:"lease"`
	QuotaBackendBytes size     `toml:"quota-backend-bytes"`
}

type storageConfig struct {
	BlockCache size `toml:"block-cache"`
	// ReserveSpace is kept free on the disk: with less, writes are refused.
	ReserveSpace size `toml:"reserve-space"`
	// APIVersion and EnableTTL are TiKV's: 1, 1 with TTL for raw keys alone, or 2, which has it anyway.
	APIVersion           int      `toml:"api-version"`
	EnableTTL            bool     `toml:"enable-ttl"`
	TTLCheckPollInterval Duration `toml:"ttl-check-poll-interval"`
	// GCCPUPercent is the part of one processor that a store collects old versions with.
	GCCPUPercent int `toml:"gc-cpu-percent"`
	// DisabledOptimizations has names of engine.FastPaths.
	DisabledOptimizations []string `toml:"disabled-optimizations"`
}

type raftConfig struct {
	RegionSplitSize size `toml:"region-split-size"`
	RegionMaxSize   size `toml:"region-max-size"`
	// SplitQPSThreshold is how many requests a second a region may have until it is split for its load; 0: any number.
	SplitQPSThreshold int `toml:"split-qps-threshold"`
	// In the background, each region is checked once in ConsistencyCheckInterval (0: never), at ConsistencyCheckRate bytes a second.
	ConsistencyCheckInterval Duration `toml:"consistency-check-interval"`
	ConsistencyCheckRate     size     `toml:"consistency-check-rate"`
}

// regionSizeMin is the smallest size that regions are split into.
const regionSizeMin = 1 << 20

// complete has one of the sizes follow the other where a file names that alone.
func (c *raftConfig) complete(file toml.MetaData) {
	split, most := file.IsDefined("raft", "region-split-size"), file.IsDefined("raft", "region-max-size")
	switch {
	case split && !most:
		c.RegionMaxSize = c.RegionSplitSize / 2 * 3
	case most && !split:
		c.RegionSplitSize = min(c.RegionSplitSize, max(c.RegionMaxSize, regionSizeMin))
	}
}

type coprocessorConfig struct {
	Concurrency int  `toml:"concurrency"`
	MemoryLimit size `toml:"memory-limit"`
}

// columnarConfig is of the copies of tables by columns.
type columnarConfig struct {
	Enabled bool `toml:"enabled"`
	// Cache and Disk bound what is in memory and in files; 0 derives them at the start.
	Cache size `toml:"cache"`
	Disk  size `toml:"disk"`
	// MinRows is what a scan reads of a region for columns to be worth the while.
	MinRows int `toml:"min-rows"`
	// Followers makes leaders have their followers build the same columns.
	Followers bool `toml:"followers"`
}

// DefaultConfig is what holds where neither file nor flags say otherwise. Zeros are derived at start.
func DefaultConfig() Config {
	return Config{
		DataDir: "./scree-data", Host: "127.0.0.1", Stores: 1,
		GracefulWait: seconds(15), FlightSQL: true,
		Log: logConfig{
			Level: "info", SlowQueryFile: "scree-slow.log", SlowThreshold: Duration(insight.DefaultSlowAfter), SlowQueryFileSize: 64 << 20,
			AuditFile: "scree-audit.log", AuditFileSize: 64 << 20, FileSize: 256 << 20,
		},
		ConsoleHosts: []string{},
		Server:       serverConfig{Labels: map[string]string{}, SnapIOMaxBytesPerSec: 100 << 20},
		Security: securityConfig{
			CertAllowedCN: []string{}, Clients: []authz.Client{}, Encryption: defaultEncryption(),
			S3Endpoints: []string{}, S3RestrictEndpoints: true,
		},
		Storage: storageConfig{
			ReserveSpace: 1 << 30, APIVersion: 1, TTLCheckPollInterval: Duration(time.Hour), GCCPUPercent: 25,
			DisabledOptimizations: []string{},
		},
		PD: pdConfig{
			Endpoints: []string{"127.0.0.1:2379"}, Join: []string{}, MaxReplicas: 3, MaxStoreDownTime: Duration(30 * time.Minute), Keyspaces: []string{},
			MaxMergeRegionSize: 54 << 20, SplitMergeInterval: Duration(time.Hour), MergeScheduleLimit: 8,
			LocationLabels:  pd.DefaultLocationLabels(),
			ElectionTimeout: Duration(pd.DefaultElectionTimeout), Lease: Duration(pd.DefaultLease), QuotaBackendBytes: pd.DefaultQuotaBytes,
		},
		Raft: raftConfig{
			RegionSplitSize: 256 << 20, RegionMaxSize: 384 << 20, SplitQPSThreshold: hotspot.DefaultCostMax,
			ConsistencyCheckInterval: day, ConsistencyCheckRate: 4 << 20,
		},
		Columnar: columnarConfig{Enabled: true, MinRows: 4 << 10, Followers: true},
	}
}

// LoadConfig reads a file over defaults. Keys that it does not know are refused by name.
func LoadConfig(path string, c Config) (Config, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return c, fmt.Errorf("configuration: %w", err)
	}
	meta, err := toml.Decode(string(text), &c)
	if err != nil {
		return c, fmt.Errorf("configuration %s: %w", path, explainTOML(err, string(text)))
	}
	if unknown := meta.Undecoded(); len(unknown) > 0 {
		names := make([]string, len(unknown))
		for i, k := range unknown {
			names[i] = explainKey(k)
		}
		return c, fmt.Errorf("configuration %s: unknown key %s", path, strings.Join(names, ", "))
	}
	c.Raft.complete(meta)
	return c, nil
}

// portOffsetMax keeps every port below 65536, with room for the stores to count up.
const portOffsetMax = 40000

// within adds an error to errs if a key's value is out of range.
func within[T int | size | Duration](errs *[]error, key string, v, low, high T) {
	if v < low || v > high {
		*errs = append(*errs, fmt.Errorf("%s = %v is out of range [%v, %v]", key, v, low, high))
	}
}

// Check refuses values out of range; the error names each key.
func (c *Config) Check() error {
	var errs []error
	within(&errs, "port-offset", c.PortOffset, 0, portOffsetMax)
	within(&errs, "stores", c.Stores, 1, 16)
	within(&errs, "graceful-wait-before-shutdown", c.GracefulWait, 0, seconds(600))
	within(&errs, "pd.max-replicas", c.PD.MaxReplicas, 1, 9)
	within(&errs, "pd.max-store-down-time", c.PD.MaxStoreDownTime, seconds(10), 7*day)
	within(&errs, "pd.max-merge-region-size", c.PD.MaxMergeRegionSize, 1<<20, 10<<30)
	within(&errs, "pd.split-merge-interval", c.PD.SplitMergeInterval, seconds(1), 365*day)
	within(&errs, "pd.merge-schedule-limit", c.PD.MergeScheduleLimit, 0, 1024)
	within(&errs, "pd.election-timeout", c.PD.ElectionTimeout, Duration(250*time.Millisecond), seconds(50))
	within(&errs, "pd.lease", c.PD.Lease, max(seconds(1), 2*c.PD.ElectionTimeout), seconds(300))
	if c.PD.Lease%seconds(1) != 0 {
		errs = append(errs, fmt.Errorf("pd.lease = %v is not a whole number of seconds", c.PD.Lease))
	}
	within(&errs, "pd.quota-backend-bytes", c.PD.QuotaBackendBytes, 16<<20, 8<<30)
	within(&errs, "storage.api-version", c.Storage.APIVersion, 1, 2)
	within(&errs, "storage.ttl-check-poll-interval", c.Storage.TTLCheckPollInterval, Duration(10*time.Millisecond), 365*day)
	within(&errs, "storage.gc-cpu-percent", c.Storage.GCCPUPercent, 1, 100)
	if _, err := engine.ParseFastPaths(c.Storage.DisabledOptimizations); err != nil {
		errs = append(errs, fmt.Errorf("storage.disabled-optimizations: %w", err))
	}
	for _, name := range c.PD.Keyspaces {
		if err := pd.CheckKeyspaceName(name); err != nil {
			errs = append(errs, fmt.Errorf("pd.keyspaces: %w", err))
		}
	}
	errs = append(errs, c.checkLabels(), c.checkConsoleHosts())
	if c.Server.SnapIOMaxBytesPerSec != 0 {
		within(&errs, "server.snap-io-max-bytes-per-sec", c.Server.SnapIOMaxBytesPerSec, 1<<10, 1<<40)
	}
	within(&errs, "storage.reserve-space", c.Storage.ReserveSpace, 1<<20, 1<<40)
	within(&errs, "raft.region-split-size", c.Raft.RegionSplitSize, regionSizeMin, 10<<30)
	within(&errs, "raft.region-max-size", c.Raft.RegionMaxSize, c.Raft.RegionSplitSize, 20<<30)
	within(&errs, "raft.split-qps-threshold", c.Raft.SplitQPSThreshold, 0, math.MaxInt32)
	within(&errs, "raft.consistency-check-interval", c.Raft.ConsistencyCheckInterval, 0, 365*day)
	within(&errs, "raft.consistency-check-rate", c.Raft.ConsistencyCheckRate, 64<<10, 1<<40)
	within(&errs, "coprocessor.concurrency", c.Coprocessor.Concurrency, 0, 1024)
	if c.Coprocessor.MemoryLimit != 0 {
		within(&errs, "coprocessor.memory-limit", c.Coprocessor.MemoryLimit, 1<<20, 1<<62)
	}
	within(&errs, "columnar.min-rows", c.Columnar.MinRows, 1, math.MaxInt32)
	within(&errs, "log.slow-threshold", c.Log.SlowThreshold, Duration(time.Millisecond), day)
	within(&errs, "log.slow-query-file-size", c.Log.SlowQueryFileSize, 64<<10, 1<<40)
	within(&errs, "log.file-size", c.Log.FileSize, 64<<10, 1<<40)
	within(&errs, "log.audit-file-size", c.Log.AuditFileSize, 64<<10, 1<<40)
	errs = append(errs, c.checkCompatibility())
	if c.DataDir == "" {
		errs = append(errs, errors.New("data-dir is empty"))
	}
	for key, addrs := range map[string][]string{"pd.endpoints": c.PD.Endpoints, "pd.join": c.PD.Join} {
		for _, addr := range addrs {
			if _, _, err := net.SplitHostPort(addr); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w; want HOST:PORT", key, err))
			}
		}
	}
	if _, err := c.Log.level(); err != nil {
		errs = append(errs, err)
	}
	_, err := c.ProxyProtocol.networks()
	errs = append(errs, err, c.Security.check())
	return errors.Join(errs...)
}

func (c *Config) checkLabels() error {
	var errs []error
	for key, value := range c.Server.Labels {
		if err := pd.CheckLabel(key, value); err != nil {
			errs = append(errs, fmt.Errorf("server.labels: %w", err))
		}
	}
	for _, key := range c.PD.LocationLabels {
		if err := pd.CheckLabel(key, ""); err != nil {
			errs = append(errs, fmt.Errorf("pd.location-labels: %w", err))
		}
	}
	return errors.Join(errs...)
}

// driver is what the configuration says of the placement driver. What is merged must not be so large that it is split again.
func (c *pdConfig) driver(regionMaxSize size) pd.Config {
	o := pd.Config{
		MaxReplicas: c.MaxReplicas, MaxStoreDownTime: time.Duration(c.MaxStoreDownTime), Keyspaces: c.Keyspaces, LocationLabels: c.LocationLabels,
		MaxMergeRegionSize: uint64(min(c.MaxMergeRegionSize, regionMaxSize/2)), SplitMergeInterval: time.Duration(c.SplitMergeInterval), MergeScheduleLimit: c.MergeScheduleLimit,
	}
	if o.MergeScheduleLimit == 0 {
		o.MergeScheduleLimit = -1 // none, where pd.Config takes 0 for the default
	}
	return o
}

// load returns the options of load-based splitting.
func (c *raftConfig) load() hotspot.Options {
	return hotspot.Options{CostMax: float64(c.SplitQPSThreshold), NoSplits: c.SplitQPSThreshold == 0}
}

func (s *storageConfig) gcShare() float64 { return float64(s.GCCPUPercent) / 100 }

// api is the version that the stores speak.
func (s *storageConfig) api() kvrpcpb.APIVersion {
	switch {
	case s.APIVersion == 2:
		return kvrpcpb.APIVersion_V2
	case s.EnableTTL:
		return kvrpcpb.APIVersion_V1TTL
	}
	return kvrpcpb.APIVersion_V1
}

// sql says whether stores of this version take what the gateway needs.
func (s *storageConfig) sql() bool { return s.api() != kvrpcpb.APIVersion_V1TTL }

func (l logConfig) level() (slog.Level, error) {
	var v slog.Level
	if err := v.UnmarshalText([]byte(l.Level)); err != nil {
		return 0, fmt.Errorf("unknown log.level %q: want debug, info, warn or error", l.Level)
	}
	return v, nil
}

// size is a number of bytes, written as a number or with a unit: "64MiB".
type size int64

// sizeUnits, the longest suffix first.
var sizeUnits = []struct {
	suffix string
	bytes  float64
}{{"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"TiB", 1 << 40}, {"KB", 1e3}, {"MB", 1e6}, {"GB", 1e9}, {"TB", 1e12}, {"B", 1}}

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *size) UnmarshalText(text []byte) error {
	t, unit := strings.TrimSpace(string(text)), 1.0
	for _, u := range sizeUnits {
		if rest, ok := strings.CutSuffix(t, u.suffix); ok {
			t, unit = strings.TrimSpace(rest), u.bytes
			break
		}
	}
	v, err := strconv.ParseFloat(t, 64)
	if err != nil || !(v >= 0) || v*unit >= math.MaxInt64 {
		return fmt.Errorf("%q is not a size; want bytes or a unit, such as 512MiB", text)
	}
	*s = size(v * unit)
	return nil
}

// String is the value in the largest unit that it is a whole number of.
func (s size) String() string {
	for _, u := range []int{3, 2, 1, 0} { // TiB to KiB
		if bytes := size(sizeUnits[u].bytes); s > 0 && s%bytes == 0 {
			return strconv.FormatInt(int64(s/bytes), 10) + sizeUnits[u].suffix
		}
	}
	return strconv.FormatInt(int64(s), 10)
}

// Duration is a time.Duration written as "30m".
type Duration time.Duration

const day = Duration(24 * time.Hour)

func seconds(n int) Duration { return Duration(time.Duration(n) * time.Second) }

func (d Duration) String() string { return time.Duration(d).String() }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Duration) UnmarshalText(text []byte) error {
	v, err := time.ParseDuration(string(text))
	if err != nil {
		return fmt.Errorf("%q is not a duration, such as 30s, 10m or 2h", text)
	}
	*d = Duration(v)
	return nil
}

// listensEverywhere reports whether host is a wildcard address.
func (c *Config) listensEverywhere() bool {
	ip := net.ParseIP(c.Host)
	return ip != nil && ip.IsUnspecified()
}
