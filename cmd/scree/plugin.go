package main

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/internal/sqlclient"
)

func newPlugin() *cobra.Command {
	cmd := &cobra.Command{Use: "plugin", Short: "Install functions in WebAssembly", Args: cobra.NoArgs}
	cmd.AddCommand(newPluginInstall())
	return cmd
}

// installFlags holds the flags of `scree plugin install`.
type installFlags struct {
	to                 login
	database           string
	aggregate, replace bool
}

func newPluginInstall() *cobra.Command {
	var f installFlags
	cmd := &cobra.Command{
		Use:   "install FILE SIGNATURE...",
		Short: "Create SQL functions from a .wasm file",
		Long: "Creates a function for each signature, which is written as in CREATE FUNCTION. The module must have a function with\n" +
			"that name and those types. SHOW FUNCTION STATUS lists functions, and DROP FUNCTION removes one.",
		Example: "  scree plugin install score.wasm 'shop.score(x BIGINT) RETURNS BIGINT'",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return errors.New("want a file and a signature, as in:\n" + cmd.Example)
			}
			return f.install(cmd, args[0], args[1:])
		},
	}
	f.to.add(cmd.Flags())
	cmd.Flags().StringVarP(&f.database, "database", "D", "", "database of functions whose names have none")
	cmd.Flags().BoolVar(&f.aggregate, "aggregate", false, "create aggregate functions")
	cmd.Flags().BoolVar(&f.replace, "replace", false, "replace functions that exist")
	return cmd
}

func (f *installFlags) install(cmd *cobra.Command, path string, signatures []string) (err error) {
	module, err := readModule(path)
	if err != nil {
		return err
	}
	server, err := f.to.config(cmd.Context())
	if err != nil {
		return err
	}
	server.DBName = f.database
	db, err := sqlclient.Statements.Open(server)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	create := "CREATE "
	if f.replace {
		create += "OR REPLACE "
	}
	if f.aggregate {
		create += "AGGREGATE "
	}
	body := "\nLANGUAGE WASM AS '" + base64.StdEncoding.EncodeToString(module) + "'"
	for _, signature := range signatures {
		if _, err := db.ExecContext(cmd.Context(), create+"FUNCTION "+signature+body); err != nil {
			return fmt.Errorf("%s: %w", signature, explainInstall(err))
		}
		fmt.Fprintln(cmd.OutOrStdout(), "installed", signature)
	}
	return nil
}

func readModule(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	module, err := io.ReadAll(io.LimitReader(file, wasm.ModuleBytesMax+1))
	switch {
	case err != nil:
		return nil, err
	case !bytes.HasPrefix(module, []byte("\x00asm")):
		return nil, fmt.Errorf("%s is not a WebAssembly module", path)
	case len(module) > wasm.ModuleBytesMax:
		return nil, fmt.Errorf("%s has more than the %s that a module may have", path, formatSize(wasm.ModuleBytesMax))
	}
	return module, nil
}

// explainInstall adds the remedy to an error of CREATE FUNCTION, if one is known.
func explainInstall(err error) error {
	const codeNoDatabase, codeParse, codeRoutineExists = 1046, 1064, 1304
	switch {
	case sqlclient.IsCode(err, codeNoDatabase):
		return fmt.Errorf("%w; name it with --database", err)
	case sqlclient.IsCode(err, codeParse):
		return fmt.Errorf("%w; want a signature such as 'score(x BIGINT) RETURNS BIGINT'", err)
	case sqlclient.IsCode(err, codeRoutineExists):
		return fmt.Errorf("%w; --replace replaces it", err)
	}
	return explainLogin(err)
}
