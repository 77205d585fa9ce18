package shell

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// sampleBytes is how much of a dump is searched for the signs of its dialect.
const sampleBytes = 256 << 10

// textSample is an io.Writer that keeps the first sampleBytes.
type textSample struct{ strings.Builder }

// Write implements io.Writer.
func (s *textSample) Write(p []byte) (int, error) {
	s.Builder.Write(p[:min(len(p), sampleBytes-s.Len())])
	return len(p), nil
}

// dialects lists the signs of each dialect: patterns of tokens, and phrases in the headers of its dumps. MySQL, without a name, comes
// first and wins a tie.
var dialects = []struct {
	name              string
	patterns, phrases []string
}{
	{"", []string{"engine =", "auto_increment", "lock tables", "unsigned", "delimiter"}, []string{"-- MySQL dump", "-- MariaDB dump", "/*!"}},
	{"PostgreSQL", []string{
		`\ c|connect|restrict|set|i|copy|echo`, ": :", "bytea", "serial|bigserial", "jsonb", "timestamptz", "with|without time zone",
		"pg_catalog", "search_path", "statement_timeout|client_encoding|standard_conforming_strings", "plpgsql", "from stdin",
		"owner to", "create extension|type|domain", "nextval (", "public .", "ilike", "always|default as identity", "on conflict",
	}, []string{"-- PostgreSQL database"}},
	{"SQLite", []string{"pragma", "autoincrement", "sqlite_sequence|sqlite_master", "without rowid", "insert or", "begin transaction ;"}, nil},
	{"SQL Server", []string{
		"go", "dbo", "identity (", "nocount|ansi_nulls|quoted_identifier|identity_insert", "uniqueidentifier|datetime2", "( max )",
		"object_id (", "getdate (", "nonclustered (",
	}, nil},
	{"Oracle", []string{"varchar2|nvarchar2", "number (", "clob", "nocache|nocycle", "to_date (", "cascade constraints", "set define"}, nil},
}

// foreignDialect guesses the dialect of a dump that is not valid, from its beginning and its invalid statement. It returns "" for
// MySQL's, or if there is no sign of another.
func foreignDialect(head, invalid string) (name string) {
	tokens := slices.Concat(syntax.Parts(head, 0), syntax.Parts(invalid[:min(len(invalid), sampleBytes)], 0))
	most := 0
	for _, d := range dialects {
		signs := 0
		for _, pattern := range d.patterns {
			if tokens.Has(pattern) {
				signs++
			}
		}
		for _, phrase := range d.phrases {
			if strings.Contains(head, phrase) {
				signs += 2
			}
		}
		if signs > most {
			name, most = d.name, signs
		}
	}
	return name
}
