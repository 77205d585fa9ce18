package main

import (
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/internal/net/certificate"
)

func newCert() *cobra.Command {
	var dir string
	var hosts []string
	var days int
	cmd := &cobra.Command{
		Use:   "cert NAME...",
		Short: "Create TLS certificates",
		Long: "Creates a certificate and a key for each name, signed by the certificate authority (CA) in the directory. The CA is\n" +
			"created if it does not exist. A server certificate needs the addresses and host names that clients connect to\n" +
			"(--host); a user certificate does not.\n" +
			"Keep ca-key.pem secret: anyone who has it can issue certificates.",
		Example: "  scree cert gateway --host db.example.com,10.0.0.5\n  scree cert alice --days 90",
		Args:    cobra.MinimumNArgs(1),
	}
	flags := cmd.Flags()
	flags.StringVar(&dir, "dir", "./scree-certs", "directory of the certificates")
	flags.StringSliceVar(&hosts, "host", []string{"localhost", "127.0.0.1", "::1"},
		"names and addresses of the server, comma-separated")
	flags.IntVar(&days, "days", 365, "validity in days; a new CA is valid ten times as long")
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		if days < 1 {
			return fmt.Errorf("--days must be at least 1")
		}
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		validity, now := time.Duration(days)*24*time.Hour, time.Now()
		ca, made, err := certificate.OpenAuthority(dir, 10*validity, now)
		if err != nil {
			return err
		}
		out := cmd.OutOrStdout()
		if made {
			fmt.Fprintf(out, "certificate authority  %s/ca.pem\n", dir)
		}
		for _, name := range names {
			cert, key, err := ca.Make(dir, name, hosts, validity, now)
			if err != nil {
				return err
			}
			fmt.Fprintf(out, "%-22s %s, key %s\n", name, cert, key)
		}
		return nil
	}
	return cmd
}
