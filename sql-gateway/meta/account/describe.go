package account

// Describe returns the rows of SHOW PRIVILEGES: privilege, context and comment.
func Describe() [][3]string {
	out := [][3]string{
		{"Alter", "Tables", "To alter the table"},
		{"Create", "Databases,Tables,Indexes", "To create new databases and tables"},
		{"Create role", "Server Admin", "To create new roles"},
		{"Create view", "Tables", "To create new views"},
		{"Create user", "Server Admin", "To create new users"},
		{"Delete", "Tables", "To delete existing rows"},
		{"Drop", "Databases,Tables", "To drop databases, tables, and views"},
		{"Drop role", "Server Admin", "To drop roles"},
		{"File", "File access on server", "To read and write files on the server"},
		{"Grant option", "Databases,Tables", "To give to other users those privileges you possess"},
		{"Index", "Tables", "To create or drop indexes"},
		{"Insert", "Tables", "To insert data into tables"},
		{"Lock tables", "Databases", "To use LOCK TABLES (together with SELECT privilege)"},
		{"Process", "Server Admin", "To view the plain text of currently executing queries"},
		{"References", "Databases,Tables", "To have references on tables"},
		{"Reload", "Server Admin", "To reload or refresh tables, logs and privileges"},
		{"Select", "Tables", "To retrieve rows from table"},
		{"Show databases", "Server Admin", "To see all databases with SHOW DATABASES"},
		{"Show view", "Tables", "To see views with SHOW CREATE VIEW"},
		{"Shutdown", "Server Admin", "To shut down the server"},
		{"Super", "Server Admin", "To use KILL thread, SET GLOBAL, etc."},
		{"Update", "Tables", "To update existing rows"},
		{"Usage", "Server Admin", "No privileges - allow connect only"},
	}
	for _, name := range dynamic {
		out = append(out, [3]string{name, "Server Admin", ""})
	}
	return out
}
