package schema

import (
	"encoding/json"
	"strings"
	"testing"
)

// A table without later features is stored as plain JSON.
func TestPlainTableRecord(t *testing.T) {
	table := &Table{ID: 107, Name: "t", IntHandle: -1}
	plain, err := json.Marshal(table)
	if err != nil {
		t.Fatal(err)
	}
	record, err := json.Marshal(TableRecord{table})
	if err != nil {
		t.Fatal(err)
	}
	if string(record) != string(plain) {
		t.Errorf("record %s, want %s", record, plain)
	}
	var back TableRecord
	if err := json.Unmarshal(record, &back); err != nil || back.ID != 107 || back.Name != "t" {
		t.Errorf("read back as %+v, %v", back.Table, err)
	}
}

func TestTableRecordOfEarlierRelease(t *testing.T) {
	var r TableRecord
	record := `{"id":"107","needs":["partitions","spatial types"],"table":{"id":107,"name":"orders"}}`
	if err := json.Unmarshal([]byte(record), &r); err != nil || r.ID != 107 || r.Name != "orders" {
		t.Errorf("read as %+v, %v", r.Table, err)
	}
}

func TestTableRecordOfLaterRelease(t *testing.T) {
	record, err := json.Marshal(guardedTable{ID: "107", Needs: []string{"telepathy"}, Table: &Table{ID: 107, Name: "orders"}})
	if err != nil {
		t.Fatal(err)
	}
	err = json.Unmarshal(record, new(TableRecord))
	if err == nil || !strings.Contains(err.Error(), "orders") || !strings.Contains(err.Error(), "telepathy") {
		t.Errorf("decoding a table with an unknown property: got %v, want an error that names the table and the property", err)
	}
}
