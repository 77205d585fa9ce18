package main

import (
	"fmt"
	"os"
	"slices"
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
		Long: "Creates a certificate and a key for each name. They are signed with the cluster's secret, which is taken from\n" +
			"SCREE_SECRET or the local data directory. A client has only the rights of its rule in security.clients.\n" +
			"If the directory has a certificate authority (CA), that one signs instead. With neither, a CA is created. Keep its\n" +
			"ca-key.pem secret: anyone who has it can issue certificates.\n" +
			"A server certificate needs the addresses and host names that clients connect to (--host).",
		Example: "  scree cert orders --days 90\n  scree cert gateway --host db.example.com,10.0.0.5",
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
		if slices.Contains(names, certificate.MemberName) {
			return fmt.Errorf("the name %s is reserved for the cluster's own processes", certificate.MemberName)
		}
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		validity, now := time.Duration(days)*24*time.Hour, time.Now()
		ca, made, bySecret, err := openAuthority(dir, 10*validity, now)
		if err != nil {
			return err
		}
		if bySecret && !flags.Changed("host") { // a client must not be able to pose as a member on loopback
			hosts = nil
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

// openAuthority returns the authority in dir, or else that of the cluster's secret, or else a new one.
func openAuthority(dir string, validity time.Duration, now time.Time) (ca *certificate.Authority, made, bySecret bool, err error) {
	if !certificate.HasAuthority(dir) {
		secret, _, err := findSecret()
		if err != nil {
			return nil, false, false, err
		}
		if secret != nil {
			ca, made, err = secret.OpenAuthority(dir)
			return ca, made, true, err
		}
	}
	ca, made, err = certificate.OpenAuthority(dir, validity, now)
	return ca, made, false, err
}
