package account

import (
	"crypto/tls"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"strings"
)

// CipherName returns the OpenSSL name of a cipher suite, which MySQL uses too. For TLS 1.3 it equals Go's name.
func CipherName(suite uint16) string {
	name, ok := strings.CutPrefix(tls.CipherSuiteName(suite), "TLS_ECDHE_")
	if !ok {
		return tls.CipherSuiteName(suite)
	}
	name = strings.Replace(name, "_WITH_", "_", 1)
	name = strings.TrimSuffix(strings.Replace(name, "AES_", "AES", 1), "_SHA256")
	if strings.Contains(name, "AES128") {
		name += "_SHA256"
	}
	return "ECDHE-" + strings.ReplaceAll(name, "_", "-")
}

// attributeNames maps object identifiers to OpenSSL's short attribute names.
var attributeNames = map[string]string{
	"2.5.4.3": "CN", "2.5.4.4": "SN", "2.5.4.5": "serialNumber", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "street",
	"2.5.4.10": "O", "2.5.4.11": "OU", "2.5.4.12": "title", "2.5.4.17": "postalCode", "2.5.4.42": "GN",
	"1.2.840.113549.1.9.1":      "emailAddress",
	"0.9.2342.19200300.100.1.1": "UID", "0.9.2342.19200300.100.1.25": "DC",
}

// distinguishedName formats a DER-encoded name as REQUIRE SUBJECT and REQUIRE ISSUER spell it, such as /C=SE/O=Example/CN=app. For
// a malformed name it returns "", which matches no requirement.
func distinguishedName(der []byte) string {
	var name pkix.RDNSequence
	if rest, err := asn1.Unmarshal(der, &name); err != nil || len(rest) > 0 {
		return ""
	}
	var b strings.Builder
	for _, set := range name {
		for _, attribute := range set {
			short := attribute.Type.String()
			if known, ok := attributeNames[short]; ok {
				short = known
			}
			fmt.Fprintf(&b, "/%s=%v", short, attribute.Value)
		}
	}
	return b.String()
}
