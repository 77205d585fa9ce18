package session

import (
	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// Text is UTF-8 everywhere but on its way from and to clients of another character set.

// useHandshakeCharset sets the character set of the client's handshake as SET NAMES does. One that no client can speak leaves the server's.
func (s *Session) useHandshakeCharset() {
	if s.conn == nil {
		return
	}
	co, ok := value.CollationByID(int32(s.conn.Collation()))
	if !ok || !charset.Find(co.Charset).ForClients() {
		return
	}
	for _, name := range []string{"character_set_client", "character_set_results", "character_set_connection"} {
		s.vars.Set(name, co.Charset)
	}
	s.vars.Set("collation_connection", co.Name)
}

// knownCharsets is what variables about text have meant when they were looked at last: every statement asks.
type knownCharsets struct {
	client              string
	clientSet           *charset.Charset
	results, connection string
	collation           uint16 // 0: results and connection are not known
}

// ResultCollation implements wire.Session.
func (s *Session) ResultCollation() uint16 {
	results, name := s.vars.At(sysvar.CharacterSetResults).Text, s.vars.At(sysvar.CollationConnection).Text
	if results == "" {
		return 0
	}
	if k := &s.charsets; k.collation != 0 && k.results == results && k.connection == name {
		return k.collation
	}
	if connection, err := value.CollationByName(name); err == nil && connection.Charset == results {
		s.charsets.results, s.charsets.connection, s.charsets.collation = results, name, uint16(connection.ID)
		return uint16(connection.ID)
	}
	co, err := schema.DefaultCollation(results, s.vars.Text)
	if err != nil {
		return 0
	}
	return uint16(co.ID)
}

// clientSet is the client's character set, nil where it is UTF-8.
func (s *Session) clientSet() *charset.Charset {
	name := s.vars.At(sysvar.CharacterSetClient).Text
	if s.charsets.client != name {
		s.charsets.client, s.charsets.clientSet = name, charset.Find(name)
		if set := s.charsets.clientSet; set != nil && set.Native() {
			s.charsets.clientSet = nil
		}
	}
	return s.charsets.clientSet
}

// fromClient gives a statement's text as UTF-8.
func (s *Session) fromClient(text string) string {
	if set := s.clientSet(); set != nil {
		return dialect.Decode(text, set, s.parser.mode)
	}
	return text
}

// paramsFromClient gives the parameters of a prepared statement that are text as UTF-8, of the type that literals have.
func (s *Session) paramsFromClient(params []wire.Param) {
	set := s.clientSet()
	if set == nil {
		return
	}
	co, err := value.CollationByName(s.vars.At(sysvar.CollationConnection).Text)
	if err != nil {
		return
	}
	for i, p := range params {
		if p.Value.Kind() == datum.Bytes && p.Type.Tp == column.TypeVarString && p.Type.Charset != "binary" {
			text, _ := set.AppendDecoded(nil, p.Value.Bytes())
			ft := *p.Type
			ft.Charset, ft.Collate = co.Charset, co.FieldTypeID()
			params[i] = wire.Param{Value: datum.NewBytes(text), Type: &ft}
		}
	}
}

// nameFromClient is fromClient for a name.
func (s *Session) nameFromClient(name string) string {
	if set := s.clientSet(); set != nil {
		text, _ := set.AppendDecoded(nil, []byte(name))
		return string(text)
	}
	return name
}
