package node

import (
	"context"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/scree-db/scree/storage/engine/encryption"
)

// keyRenewalInterval is how often the master key is reloaded and the data key is checked for rotation.
const keyRenewalInterval = time.Minute

// renewKeys renews the process's encryption keys in a background goroutine until stop is called.
func renewKeys(o ClusterOptions) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		ticker := time.NewTicker(keyRenewalInterval)
		defer ticker.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			if err := renew(ctx, o); err != nil && ctx.Err() == nil {
				o.Logger.Warn("encryption keys not renewed; retrying", "err", err)
			}
		}
	}()
	return func() { cancel(); <-done }
}

func renew(ctx context.Context, o ClusterOptions) (err error) {
	var master *encryption.MasterKey
	if o.MasterKey != nil {
		if master, err = o.MasterKey(ctx); err != nil {
			return err
		}
	}
	before := o.Keys.Status()
	err = o.Keys.Renew(master)
	if after := o.Keys.Status(); after != before {
		o.Logger.Info("encryption keys renewed", "data-key", after.DataKey, "master-key", after.MasterKey)
	}
	return err
}

// EncryptionStatus is the state of a store's encryption at rest.
type EncryptionStatus struct {
	encryption.Status
	// Files counts the encrypted and plaintext files in the store's directory. The identity file and lock files are never
	// encrypted.
	Files encryption.Usage `json:"files"`
}

func (s *Store) encryptionStatus() *EncryptionStatus {
	if s.opts.Keys == nil {
		return nil
	}
	files := s.opts.FS
	if files == nil {
		files = vfs.Default
	}
	e := &EncryptionStatus{Status: s.opts.Keys.Status()}
	for _, part := range []string{"data", "raft", "columns"} {
		u, err := encryption.Survey(files, files.PathJoin(s.opts.Dir, part))
		if err != nil {
			s.log.Warn("cannot count encrypted files", "err", err)
		}
		e.Files.Add(u)
	}
	return e
}

var (
	encryptionOn    = desc("tikv_encryption_is_initialized", "1 if new files are encrypted.")
	encryptionKeys  = desc("tikv_encryption_data_key_storage_total", "Number of data keys.")
	encryptionFiles = desc("tikv_encryption_file_num", "Number of encrypted files.")
	plainFiles      = desc("scree_encryption_plain_file_num", "Number of files that are not encrypted.")
)

// encryptionCollector exports a store's EncryptionStatus as metrics. Without encryption it exports only
// tikv_encryption_is_initialized, as 0.
type encryptionCollector struct{ s *Store }

var _ prometheus.Collector = encryptionCollector{}

// Describe implements prometheus.Collector.
func (e encryptionCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{encryptionOn, encryptionKeys, encryptionFiles, plainFiles} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (e encryptionCollector) Collect(ch chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v int) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(v))
	}
	st := e.s.encryptionStatus()
	if st == nil || st.DataKey == "" {
		gauge(encryptionOn, 0)
	} else {
		gauge(encryptionOn, 1)
	}
	if st != nil {
		gauge(encryptionKeys, st.DataKeys)
		gauge(encryptionFiles, st.Files.Encrypted.Files)
		gauge(plainFiles, st.Files.Plain.Files)
	}
}
