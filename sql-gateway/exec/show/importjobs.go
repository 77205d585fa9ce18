package show

import (
	"context"
	"strconv"
	"time"
)

// ImportJob describes an IMPORT INTO job that loads files.
type ImportJob struct {
	ID           int64
	Source       string
	Table        string // qualified with the database, in backquotes
	TableID      int64
	Status       string // running, finished or failed
	Bytes, Rows  int64
	Message      string
	Begun, Ended time.Time
	User         string
}

var importJobColumns = []string{"#Job_ID", "Data_Source", "Target_Table", "#Table_ID", "Phase", "Status", "Source_File_Size",
	"#Imported_Rows",
	"Result_Message", "@Create_Time", "@Start_Time", "@End_Time", "Created_By"}

// ImportJobs lists jobs in TiDB's format. If id is not nil, it lists only that job.
func ImportJobs(jobs []ImportJob, id *int64, zone *time.Location) *Result {
	t := NewResult(importJobColumns...)
	for _, j := range jobs {
		if id != nil && *id != j.ID {
			continue
		}
		var rows, ended any
		phase := "importing"
		if j.Status != "running" {
			phase, ended = "", j.Ended.In(zone)
		}
		if j.Status == "finished" {
			rows = j.Rows
		}
		begun := j.Begun.In(zone)
		t.Add(j.ID, j.Source, j.Table, j.TableID, phase, j.Status, fileSize(j.Bytes), rows, j.Message, begun, begun, ended, j.User)
	}
	return t
}

// fileSize formats a byte count as TiDB does, for example 1.194GB.
func fileSize(n int64) string {
	size, units := float64(n), []string{"B", "kB", "MB", "GB", "TB", "PB"}
	for size >= 1000 && len(units) > 1 {
		size, units = size/1000, units[1:]
	}
	return strconv.FormatFloat(size, 'g', 4, 64) + units[0]
}

func importJobs(_ context.Context, q *request, t *Result) error {
	t.rows = ImportJobs(q.ImportJobs(), q.stmt.ImportJobID, q.PlanContext().Expr.Location).rows
	return nil
}
