package objectstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"gopkg.in/ini.v1"
)

// profile holds the settings of $AWS_PROFILE in the shared files of AWS clients, other than credentials.
type profile struct{ region, endpoint string }

// readProfile reads the profile. As in the AWS CLI, the credentials file overrides the configuration file.
func readProfile() (profile, error) {
	config, err := readSharedFile("AWS_CONFIG_FILE", "config")
	if err != nil {
		return profile{}, err
	}
	secrets, err := readSharedFile("AWS_SHARED_CREDENTIALS_FILE", "credentials")
	if err != nil {
		return profile{}, err
	}
	name := cmp.Or(os.Getenv("AWS_PROFILE"), "default")
	get := func(key string) string {
		value := cmp.Or(secrets.Section(name).Key(key).Value(), config.Section("profile "+name).Key(key).Value())
		if name == "default" {
			return cmp.Or(value, config.Section(name).Key(key).Value())
		}
		return value
	}
	p := profile{region: get("region")}
	if strings.EqualFold(cmp.Or(os.Getenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"), get("ignore_configured_endpoint_urls")), "true") {
		return p, nil
	}
	p.endpoint = get("endpoint_url")
	for _, line := range config.Section("services " + get("services")).Key("s3").NestedValues() {
		if key, value, _ := strings.Cut(line, "="); strings.TrimSpace(key) == "endpoint_url" {
			p.endpoint = strings.TrimSpace(value)
		}
	}
	return p, nil
}

// readSharedFile parses the file that an environment variable names, or else ~/.aws/name. A file that the process does not have,
// or may not read, is empty: services often run with the home directory of another user, or with none.
func readSharedFile(variable, name string) (*ini.File, error) {
	path := os.Getenv(variable)
	if home, err := os.UserHomeDir(); path == "" && err == nil {
		path = filepath.Join(home, ".aws", name)
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.ENOTDIR) {
		return ini.Empty(), nil
	}
	if err != nil {
		return nil, err
	}
	file, err := ini.LoadSources(ini.LoadOptions{AllowNestedValues: true, SkipUnrecognizableLines: true}, text)
	if err != nil { // the parser's error quotes the line, which may hold a key
		return nil, fmt.Errorf("%s is not a valid AWS configuration file", path)
	}
	return file, nil
}

// defaultEndpoint returns the endpoint for URLs that name none.
func defaultEndpoint() (endpoint, error) {
	if text := cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL")); text != "" {
		return parseEndpoint(text)
	}
	p, err := readProfile()
	if err != nil {
		return endpoint{}, err
	}
	return parseEndpoint(cmp.Or(p.endpoint, awsEndpoint.String()))
}
