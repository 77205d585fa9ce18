package mysqlimport

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func testChannel(name, databases string) channel {
	return channel{
		"Channel_Name": name, "Replicate_Do_DB": databases, "Skip_Counter": "0", "Replica_IO_Running": "Yes", "Source_Server_Id": "1",
	}
}

func testTopology(channels ...channel) *topology {
	names := []string{"a", "B", "a_b", "c", "x,y", "x"}
	return &topology{channels: channels, source: identity{id: "1"}, atSource: names, inCluster: names}
}

func TestExactChannels(t *testing.T) {
	top := testTopology(testChannel("a_b", "a,b,dropped"), testChannel("a_b_2", "a_b"), testChannel("comma", "x,y"))
	names, err := top.exactChannels([]string{"a_b", "B", "x,y", "a"})
	require.NoError(t, err)
	require.Equal(t, []string{"a_b", "a_b_2", "comma"}, names)
	for databases, want := range map[string]string{"a": "also replicates b,", "a B c": "for database c:", "x": "for database x:"} {
		_, err := top.exactChannels(strings.Fields(databases))
		require.ErrorContains(t, err, want)
	}
	for _, column := range append([]string{"Skip_Counter"}, restrictions...) {
		c := testChannel("a", "a")
		c[column] = "1"
		_, err := testTopology(c).exactChannels([]string{"a"})
		require.Error(t, err, column)
	}
	_, err = testTopology(testChannel("a", "a"), testChannel("all", "")).exactChannels([]string{"a"})
	require.ErrorContains(t, err, "both replicate database a")
	require.ErrorContains(t, err, "replicates all databases")
}

func TestNewChannelName(t *testing.T) {
	long := strings.Repeat("é", channelNameMax)
	top := testTopology(testChannel("a_b", "a,b"), testChannel(long, long))
	require.Equal(t, "c", top.newChannelName([]string{"c"}, nil))
	require.Equal(t, "a_b_2", top.newChannelName([]string{"a_b"}, nil))
	require.Equal(t, "a_b", top.newChannelName([]string{"a", "B"}, []string{"a_b"}))
	require.Equal(t, strings.Repeat("é", channelNameMax-2)+"_2", top.newChannelName([]string{long, "c"}, nil))
}

func TestObsoleteChannels(t *testing.T) {
	c := testChannel("old", "a,b")
	_, err := testTopology(c).obsoleteChannels([]string{"a", "B"})
	require.ErrorContains(t, err, "already replicates")
	c["Replica_IO_Running"] = "No"
	_, err = testTopology(c).obsoleteChannels([]string{"a"})
	require.ErrorContains(t, err, "already replicates")
	names, err := testTopology(c).obsoleteChannels([]string{"B", "a"})
	require.NoError(t, err)
	require.Equal(t, []string{"old"}, names)
}

func TestWildcardChannelBlocksMatchingDatabases(t *testing.T) {
	c := testChannel("wild", "")
	c["Replicate_Wild_Do_Table"] = `my%.%,a_c.t%,x\_y.%,p+.%`
	for db, blocked := range map[string]bool{
		"my": true, "MyShop": true, "kimy353": false, "abc": true, "abcd": false, "x_y": true, "xzy": false, "p+": true, "pp": false,
	} {
		_, err := testTopology(c).obsoleteChannels([]string{db})
		require.Equal(t, blocked, err != nil, db)
	}
}
