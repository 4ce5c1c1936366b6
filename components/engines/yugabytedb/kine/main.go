// Kine for YugabyteDB: Kine's own program with one more driver, for the endpoint
// yugabytedb://USER:PASSWORD@HOST:5433/DATABASE. The driver consists of Kine's parts, as the one for PostgreSQL does
// (pkg/drivers/pgsql: compare the two when Kine is upgraded). The differences:
//   - Kine fills gaps between ids, and an insert may lose its id to that. Such an insert is repeated. Kine recognises the case by
//     the constraint's name, an error field that YugabyteDB leaves empty (yugabyte-db#27765). Without this driver it would refuse the
//     write as a duplicate key.
//   - Compaction does not lock what it reads, and has a longer time limit.
//   - Keys are ranges, an index covers the newest revision of a name (schema.sql), and joins run in batches.
package main

import (
	"context"
	"database/sql"
	_ "embed"
	"errors"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgerrcode"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/k3s-io/kine/pkg/app"
	"github.com/k3s-io/kine/pkg/dialer"
	"github.com/k3s-io/kine/pkg/drivers"
	"github.com/k3s-io/kine/pkg/drivers/generic"
	"github.com/k3s-io/kine/pkg/logstructured"
	"github.com/k3s-io/kine/pkg/logstructured/sqllog"
	"github.com/k3s-io/kine/pkg/query"
	"github.com/k3s-io/kine/pkg/server"
	"github.com/k3s-io/kine/pkg/tls"
	"github.com/sirupsen/logrus"
)

//go:embed schema.sql
var schema string

func main() {
	drivers.Register("yugabytedb", open)
	if err := app.New().Run(os.Args); err != nil && !errors.Is(err, context.Canceled) {
		logrus.Fatal(err)
	}
}

func open(ctx context.Context, wg *sync.WaitGroup, cfg *drivers.Config) (bool, server.Backend, error) {
	config, err := parse(cfg.DataSourceName, cfg.BackendTLSConfig)
	if err != nil {
		return false, nil, err
	}
	config.DialFunc = dialer.CachingDialer.DialContext
	config.RuntimeParams["yb_bnl_batch_size"] = "1024"
	options := query.Options{
		ParamCharacter: "$",
		Numbered:       true,
		IntegerType:    "INTEGER",
		ConflictPost:   "ON CONFLICT (name, prev_revision) DO NOTHING",
	}
	db, err := generic.OpenDB(ctx, wg, "pgx", stdlib.GetConnector(*config), cfg.ConnectionPoolConfig, options, cfg.MetricsRegisterer)
	if err != nil {
		return false, nil, err
	}
	// One by one: YugabyteDB runs each definition as a transaction of its own.
	for _, statement := range strings.SplitAfter(schema, ";\n") {
		if _, err := db.DB.ExecContext(ctx, statement); err != nil {
			return false, nil, err
		}
	}
	db.InsertRetry = lostID
	db.TranslateErr = func(err error) error {
		if codeOf(err) == pgerrcode.UniqueViolation && !lostID(err) {
			return server.ErrKeyExists
		}
		return err
	}
	db.ErrCode = codeOf
	// The age at which Kine fills a gap: as long as an insert takes (3 to 10 ms: yugabyte-db#10995), which may still be running.
	db.FillRetryDuration = 10 * time.Millisecond
	db.GetSizeSQL = query.New("SELECT pg_total_relation_size('kine')", options, "GetSize")
	// Kine keeps a deletion at the last revision of a step. With >= the next step removes it. Kine's own drivers keep it for good.
	db.CompactSQL = query.New(`
		DELETE FROM kine WHERE id IN (
			SELECT prev_revision FROM kine WHERE name != 'compact_rev_key' AND prev_revision != 0 AND id > ? AND id <= ?
			UNION ALL
			SELECT id FROM kine WHERE deleted != 0 AND id >= ? AND id <= ?)`, options, "Compact")
	// The key from which a list continues ends with a zero byte, which text cannot contain.
	db.TranslateStartKeyFunc = func(key string) string { return strings.ReplaceAll(key, "\x00", "\x1a") }
	// Kine deletes a thousand revisions at once by default. A thousand rows take 0.3 s in one table (yugabyte-db#3906), and each of the six
	// indexes is another table.
	cfg.CompactTimeout = max(cfg.CompactTimeout, 30*time.Second)
	// With Kine's SERIALIZABLE, YugabyteDB locks everything that is read, the place of the next revision included. REPEATABLE READ is enough:
	// both of two simultaneous compactions write how far they came, so one of them fails.
	cfg.CompactIsolation = sql.LevelRepeatableRead
	return true, logstructured.New(sqllog.New(db, wg, cfg)), nil
}

// parse returns the connection of an endpoint, with the files of Kine's options --ca-file, --cert-file and --key-file.
func parse(source string, files tls.Config) (*pgx.ConnConfig, error) {
	endpoint, err := url.Parse("postgres://" + source)
	if err != nil {
		return nil, err
	}
	values := endpoint.Query()
	for name, file := range map[string]string{"sslrootcert": files.CAFile, "sslcert": files.CertFile, "sslkey": files.KeyFile} {
		if file != "" {
			values.Set(name, file)
		}
	}
	endpoint.RawQuery = values.Encode()
	return pgx.ParseConfig(endpoint.String())
}

func codeOf(err error) string {
	var refused *pgconn.PgError
	if errors.As(err, &refused) {
		return refused.Code
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

func lostID(err error) bool {
	return codeOf(err) == pgerrcode.UniqueViolation && strings.Contains(err.Error(), `"kine_pkey"`)
}
