// A client with Go's drivers, for drivers.ts. It inserts one row in each transaction, and prints the id of each that was acknowledged.
// lib/pq begins each transaction by BEGIN READ WRITE, so no read-only default stops it.
//
// Arguments: the driver's name, its connection string, the milliseconds between two rows.
package main

import (
	"database/sql"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"time"

	"github.com/go-sql-driver/mysql"
	_ "github.com/lib/pq"
)

func insert(database *sql.DB, id int) error {
	transaction, err := database.Begin()
	if err != nil {
		return err
	}
	defer transaction.Rollback()
	if _, err := transaction.Exec(fmt.Sprintf("INSERT INTO written (id) VALUES (%d)", id)); err != nil {
		return err
	}
	return transaction.Commit()
}

func main() {
	mysql.SetLogger(log.New(io.Discard, "", 0))
	database, err := sql.Open(os.Args[1], os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	pause, _ := strconv.Atoi(os.Args[3])
	for id := 1; ; id++ {
		if insert(database, id) == nil {
			fmt.Println(id)
		}
		time.Sleep(time.Duration(pause) * time.Millisecond)
	}
}
