package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/spf13/cobra"

	"github.com/scree-db/scree/internal/cli/ctl"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/process"
	"github.com/scree-db/scree/storage/engine/encryption"
)

func newEncrypt() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "encrypt",
		Short: "Make keys for encryption at rest, and look at encrypted files",
	}
	cmd.AddCommand(newEncryptKey(), newEncryptStatus(), newEncryptCat())
	return cmd
}

func newEncryptKey() *cobra.Command {
	return &cobra.Command{
		Use:   "key FILE",
		Short: "Make a master key",
		Long: "Makes a file with a new master key, for security.encryption.master-key.path. Keep a copy where the data is not:\n" +
			"without the key the data is lost.",
		Example: "  scree encrypt key /etc/scree/master.key",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f, err := certificate.CreateSecret(args[0])
			if err != nil {
				return err
			}
			key := encryption.NewMasterKey()
			_, err = f.WriteString(key.Text())
			if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s: master key %s\n", args[0], key.ID())
			return err
		},
	}
}

func newEncryptStatus() *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:   "status DIRECTORY",
		Short: "Show how much of a data directory is encrypted",
		Long: "Counts encrypted and plain files in a data directory, whether a process uses it or not. It needs no key. Identities,\n" +
			"locks and the placement driver's etcd are always plain files.",
		Example: "  scree encrypt status ./scree-data",
		Args:    cobra.ExactArgs(1),
	}
	cmd.Flags().StringVar(&format, "format", "table", "output format: table or json")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		write, err := tablePrinter(format)
		if err != nil {
			return err
		}
		table, err := encryptionTable(args[0])
		if err != nil {
			return err
		}
		return write(table, cmd.OutOrStdout())
	}
	return cmd
}

// encryptionTable has a row for each directory with files, and for those of the root.
func encryptionTable(root string) (*ctl.Table, error) {
	t := &ctl.Table{Columns: []string{"directory", "encrypted_files", "encrypted_bytes", "plain_files", "plain_bytes"}}
	err := filepath.WalkDir(root, func(path string, d os.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		u, err := encryption.SurveyFiles(vfs.Default, path)
		if err == nil && u != (encryption.Usage{}) {
			t.Rows = append(t.Rows, []any{path, u.Encrypted.Files, uint64(u.Encrypted.Bytes), u.Plain.Files, uint64(u.Plain.Bytes)})
		}
		return err
	})
	return t, err
}

func newEncryptCat() *cobra.Command {
	var config string
	cmd := &cobra.Command{
		Use:   "cat FILE...",
		Short: "Decrypt files, such as logs",
		Long: "Prints the contents of encrypted files of a data directory, whether a process uses it or not. The master key is that of\n" +
			"the configuration.",
		Example: "  scree encrypt cat --config scree.toml scree-data/scree-slow.log | pt-query-digest",
		Args:    cobra.MinimumNArgs(1),
	}
	cmd.Flags().StringVar(&config, "config", "", "configuration file with the master key")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c := process.DefaultConfig()
		if config != "" {
			var err error
			if c, err = process.LoadConfig(config, c); err != nil {
				return err
			}
		}
		for _, path := range args {
			if err := process.DecryptFile(cmd.Context(), &c, path, cmd.OutOrStdout()); err != nil {
				return err
			}
		}
		return nil
	}
	return cmd
}
