package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/go-sql-driver/mysql"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/scree-db/scree/server/process"
)

// login holds the flags for connecting to a gateway: address, account and TLS files.
type login struct {
	host, user, password string
	port                 int
	ca, cert, key        string
}

// passwordVariable is MySQL's environment variable for the password. Unlike command-line arguments, the environment of a process is
// not readable by other users.
const passwordVariable = "MYSQL_PWD"

const userUsage = "user name; the password is read from the environment variable " + passwordVariable + " or prompted for"

func (l *login) add(f *pflag.FlagSet) {
	f.StringVar(&l.host, "host", "127.0.0.1", "gateway address")
	f.IntVarP(&l.port, "port", "P", process.MySQLPort, "gateway port")
	f.StringVarP(&l.user, "user", "u", "root", userUsage)
	f.StringVarP(&l.password, "password", "p", "", "password, which other users of this machine can see while the command starts")
	f.StringVar(&l.ca, "ssl-ca", "", "certificate authority (PEM) that must have signed the gateway's certificate")
	f.StringVar(&l.cert, "ssl-cert", "", "client certificate (PEM), for accounts that require one")
	f.StringVar(&l.key, "ssl-key", "", "key of the client certificate (PEM)")
}

// config returns the MySQL driver configuration. On a terminal it prompts for a password if the account needs one and none was
// given.
func (l *login) config(ctx context.Context) (*mysql.Config, error) {
	cfg := mysql.NewConfig()
	cfg.Net, cfg.Addr = "tcp", net.JoinHostPort(l.host, strconv.Itoa(l.port))
	cfg.User, cfg.Passwd = l.user, cmp.Or(l.password, os.Getenv(passwordVariable))
	cfg.Logger = &mysql.NopLogger{} // errors are returned
	if err := l.configureTLS(cfg); err != nil {
		return nil, err
	}
	if cfg.Passwd != "" || !term.IsTerminal(int(os.Stdin.Fd())) {
		return cfg, nil
	}
	return cfg, askPassword(ctx, cfg)
}

// configureTLS enables TLS if the gateway supports it, as MySQL clients do; any --ssl flag makes TLS mandatory. The gateway's
// certificate is verified only with --ssl-ca.
func (l *login) configureTLS(cfg *mysql.Config) error {
	if l.ca == "" && l.cert == "" && l.key == "" {
		cfg.TLSConfig = "preferred"
		return nil
	}
	cfg.TLS = &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: l.ca == ""}
	if l.ca != "" {
		text, err := os.ReadFile(l.ca)
		if err != nil {
			return fmt.Errorf("--ssl-ca: %w", err)
		}
		cfg.TLS.RootCAs = x509.NewCertPool()
		if !cfg.TLS.RootCAs.AppendCertsFromPEM(text) {
			return fmt.Errorf("--ssl-ca: no certificates in %s", l.ca)
		}
	}
	if l.cert != "" || l.key != "" {
		pair, err := tls.LoadX509KeyPair(l.cert, l.key)
		if err != nil {
			return fmt.Errorf("--ssl-cert and --ssl-key: %w", err)
		}
		cfg.TLS.Certificates = []tls.Certificate{pair}
	}
	return nil
}

// askPassword prompts for a password if the gateway denies access without one. It ignores other connection errors, which the
// caller's own connection reports.
func askPassword(ctx context.Context, cfg *mysql.Config) error {
	connector, err := mysql.NewConnector(cfg)
	if err != nil {
		return err
	}
	db := sql.OpenDB(connector)
	refused := db.PingContext(ctx)
	if err := db.Close(); err != nil || !lacksPassword(refused) {
		return err
	}
	fmt.Fprintf(os.Stderr, "Password for %s: ", cfg.User)
	password, err := term.ReadPassword(int(os.Stdin.Fd()))
	fmt.Fprintln(os.Stderr)
	cfg.Passwd = string(password)
	return err
}

// codeAccessDenied is ER_ACCESS_DENIED_ERROR.
const codeAccessDenied = 1045

// lacksPassword reports whether err is an access-denied error for a login without a password.
func lacksPassword(err error) bool {
	var answer *mysql.MySQLError
	return errors.As(err, &answer) && answer.Number == codeAccessDenied && strings.HasSuffix(answer.Message, "(using password: NO)")
}

// explainLogin adds a hint to a missing-password or connection-refused error.
func explainLogin(err error) error {
	if lacksPassword(err) {
		return fmt.Errorf("%w; set the environment variable %s to the password", err, passwordVariable)
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("%w; start a cluster with `scree playground`, or specify the gateway with --host and --port", err)
	}
	return err
}
