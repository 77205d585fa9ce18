//go:build ignore

// Login prints the account to which go-sql-driver logs in; see first-login.sh.
package main

import (
	"database/sql"
	"fmt"
	"log"
	"os"

	_ "github.com/go-sql-driver/mysql"
)

func main() {
	db, err := sql.Open("mysql", os.ExpandEnv("$ACCOUNT:$PASSWORD@tcp(127.0.0.1:$PORT)/"))
	if err != nil {
		log.Fatal(err)
	}
	var account string
	if err := db.QueryRow("SELECT CURRENT_USER()").Scan(&account); err != nil {
		log.Fatal(err)
	}
	fmt.Println(account)
}
