package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/process"
	"github.com/scree-db/scree/storage/engine/encryption"
)

func newEncrypt() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "encrypt",
		Short: "Create keys for encryption at rest and inspect encrypted files",
	}
	cmd.AddCommand(newEncryptKey(), newEncryptStatus(), newEncryptCat())
	return cmd
}

func newEncryptKey() *cobra.Command {
	return &cobra.Command{
		Use:   "key FILE",
		Short: "Create a master key",
		Long: "Writes a new master key to a file, for security.encryption.master-key.path. Keep a copy separate from the data:\n" +
			"the data cannot be recovered without the key.",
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
		Long: "Counts the encrypted and plaintext files in a data directory, which may be in use. Does not need a key. Identity\n" +
			"files, lock files and the placement driver's etcd files are never encrypted.",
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

// encryptionTable returns the file counts and sizes of root and of each directory below it that contains files.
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
		Long: "Prints the plaintext of encrypted files in a data directory, which may be in use. The configuration file specifies\n" +
			"the master key.",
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
