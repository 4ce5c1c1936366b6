module quorum.dev/test/go-writer

go 1.27

require (
	github.com/go-sql-driver/mysql v1.11.0
	github.com/lib/pq v1.12.3
)

require filippo.io/edwards25519 v1.2.0 // indirect
