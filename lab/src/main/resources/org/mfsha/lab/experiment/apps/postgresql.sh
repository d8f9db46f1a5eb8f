# PostgreSQL with its data directory on MooseFS, under pgbench's TPC-B-like load. See driver.sh.
UNITS=40
PATH=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1):$PATH
export PGHOST=127.0.0.1 PGPORT=5432 PGUSER=postgres PGDATABASE=postgres

# The capability lets the server reach a lab below a private directory such as /root.
as_postgres() {
    setpriv --reuid=postgres --regid=postgres --clear-groups --inh-caps=+dac_read_search --ambient-caps=+dac_read_search "$@"
}
server() { as_postgres pg_ctl --pgdata="$DIR/data" --wait --timeout=600 --silent "$@"; }
sql() { psql --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 --command="$1"; }

prepare() {
    install --directory --owner=postgres --mode=0700 data
    as_postgres initdb --pgdata="$DIR/data" --locale=C --auth=trust --data-checksums --no-sync
    # The buffer pool is smaller than the tables, so that pages are written and read back all the time.
    cat >>data/postgresql.conf <<EOF
listen_addresses = '$PGHOST'
unix_socket_directories = ''
shared_buffers = 2MB
dynamic_shared_memory_type = sysv
restart_after_crash = off
log_checkpoints = off
EOF
    server start
    pgbench --initialize --quiet --scale=1
    sql 'CREATE EXTENSION amcheck'
    server stop
}

start() { server start >"$STATE/server.log" 2>&1 || fail "$(tail -n 3 "$STATE/server.log")"; }

step() {
    pgbench --no-vacuum --client=2 --transactions=$((UNITS / 2)) | grep "actually processed: $UNITS/$UNITS" >/dev/null
    if (($1 % 20 == 0)); then sql CHECKPOINT; fi
}

# No shutdown checkpoint: the verification must recover the latest transactions from the write-ahead log.
finish() {
    cat "$STATE/server.log"
    grep -E ' (WARNING|ERROR|FATAL|PANIC): ' "$STATE/server.log" >>"$STATE/errors" || [ $? -eq 1 ]
    server stop --mode=immediate
}

verify() {
    local acknowledged=$(($(wc -l <"$STATE/done.$CLIENT") * UNITS)) stored total
    server start
    stored=$(sql 'SELECT count(*) FROM pgbench_history')
    # A failed step may have committed some of its transactions.
    if [ -s "$STATE/errors" ] && ((stored > acknowledged)); then acknowledged=$stored; fi
    expect 'transactions in pgbench_history' "$acknowledged" "$stored"
    total=$(sql 'SELECT sum(delta) FROM pgbench_history')
    expect 'sum of account balances' "$total" "$(sql 'SELECT sum(abalance) FROM pgbench_accounts')"
    expect 'sum of teller balances' "$total" "$(sql 'SELECT sum(tbalance) FROM pgbench_tellers')"
    expect 'sum of branch balances' "$total" "$(sql 'SELECT sum(bbalance) FROM pgbench_branches')"
    pg_amcheck --heapallindexed --parent-check
    server stop
    as_postgres pg_checksums --check --pgdata="$DIR/data"
    echo "crash recovery, $stored transactions, balances, pg_amcheck, pg_checksums"
}
