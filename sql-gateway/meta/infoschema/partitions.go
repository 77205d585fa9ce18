package infoschema

import (
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// partitions returns one row per partition, and a row with a NULL partition name for each unpartitioned table.
func partitions(src *scope) []Row {
	var rows []Row
	src.eachTable(false, func(t *schema.Table) {
		if t.View != nil {
			return
		}
		if t.Partitioning == nil {
			rows = append(rows, partitionRow(src, t, t.ID, nil, nil, nil, nil, nil, nil))
			return
		}
		for i, p := range t.Partitioning.Partitions {
			var expression, description any
			if text := t.PartitionExpression(); text != "" {
				expression = text
			}
			if len(p.Values) > 0 {
				description = t.PartitionDescription(i)
			}
			rows = append(rows, partitionRow(src, t, p.ID, p.Name, uint64(i+1),
				t.Partitioning.MethodText(), expression, description, p.Comment))
		}
	})
	return rows
}

func partitionRow(src *scope, t *schema.Table, id int64, name, position, method, expression, description, comment any) Row {
	count, width, data, index := sizeOf(src, t, id)
	var partition, policy any
	if name != nil {
		partition = id
	}
	if text := t.PolicyOf(id); text != "" {
		policy = text
	}
	if comment == nil {
		comment = ""
	}
	return Row{
		catalogName, t.DB, t.Name, name, nil, position, nil, method, nil, expression, nil, description,
		count, width, data, uint64(0), index, uint64(0),
		time.Unix(t.Created, 0).In(src.Location()), nil, nil, nil, comment, nil, nil, partition, policy,
	}
}

// createOptions returns the Create_options value of SHOW TABLE STATUS.
func createOptions(t *schema.Table) string {
	words := t.Storage.CreateOptions()
	if t.Partitioning != nil {
		words = append(words, "partitioned")
	}
	return strings.Join(words, " ")
}
