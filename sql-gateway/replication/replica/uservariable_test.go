package replica

import (
	"testing"

	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/stretchr/testify/assert"
)

// Bodies of USER_VAR events: @t = '2037-01-01', @n = -2, @u = NULL and @q = "'".
var userVariableEvents = []string{
	"\x01\x00\x00\x00t\x00\x00\x21\x00\x00\x00\x0a\x00\x00\x002037-01-01",
	"\x01\x00\x00\x00n\x00\x02\x3f\x00\x00\x00\x08\x00\x00\x00\xfe\xff\xff\xff\xff\xff\xff\xff\x00",
	"\x01\x00\x00\x00u\x01",
	"\x01\x00\x00\x00q\x00\x00\x21\x00\x00\x00\x01\x00\x00\x00'",
}

// The variables of an event's schedule get their logged values. Those of its body stay.
func TestScheduleVariables(t *testing.T) {
	const create = "CREATE DEFINER=`root`@`t` EVENT e ON SCHEDULE "
	a := newAssembler(&Filter{}, nil, Position{}, 100)
	run := func(text string, variables []string) *Transaction {
		for _, body := range variables {
			a.add(&replication.BinlogEvent{
				Header: &replication.EventHeader{EventType: replication.USER_VAR_EVENT}, Event: &replication.GenericEvent{Data: []byte(body)},
			})
		}
		return a.add(&replication.BinlogEvent{
			Header: &replication.EventHeader{}, Event: &replication.QueryEvent{Schema: []byte("d"), Query: []byte(text)},
		})
	}
	for text, want := range map[string]string{
		create + "AT @T - INTERVAL @`n` DAY DO SET @t = @x": create + "AT ('2037-01-01') - INTERVAL (-2) DAY DO SET @t = @x",
		create + "AT IFNULL(@u, @t) DO DO 1":                create + "AT IFNULL((NULL), ('2037-01-01')) DO DO 1",
	} {
		if got := run(text, userVariableEvents); assert.NoError(t, got.Refused, text) {
			assert.Equal(t, want, got.Statement.Text)
		}
	}
	assert.ErrorContains(t, run(create+"AT @q DO DO 1", userVariableEvents).Refused, "user variable @q in the schedule")
	assert.ErrorContains(t, run(create+"AT @t DO DO 1", nil).Refused, "user variable @t in the schedule")
}

func FuzzUserVariable(f *testing.F) {
	for _, body := range userVariableEvents {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		_, literal := decodeUserVariable(body)
		assert.Regexp(t, `^('[^'\\]*'|[-+.\w]*)$`, literal)
	})
}
