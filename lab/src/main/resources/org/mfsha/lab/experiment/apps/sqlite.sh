# One SQLite database written from two mounts, with a rollback journal and POSIX locks. See driver.sh.
UNITS=1

sql() { sqlite3 -bail -batch -init /dev/null -cmd '.timeout 170000' db "$1"; }

prepare() {
    sql 'CREATE TABLE entry (client TEXT, n INTEGER, payload BLOB, digest BLOB, PRIMARY KEY (client, n));
         CREATE TABLE counter (entries INTEGER); INSERT INTO counter VALUES (0)'
}

step() {
    sql "PRAGMA synchronous = EXTRA; BEGIN IMMEDIATE;
         INSERT INTO entry VALUES ('$CLIENT', $1, randomblob(1500), NULL);
         UPDATE entry SET digest = sha3(payload) WHERE client = '$CLIENT' AND n = $1;
         UPDATE counter SET entries = entries + 1; COMMIT"
    sleep 0.1 # SQLite polls for its lock; without a pause one writer starves the other
}

verify() {
    local file rows
    expect integrity_check ok "$(sql 'PRAGMA integrity_check')"
    for file in "$STATE"/done.*; do
        sql "SELECT n FROM entry WHERE client = '${file##*.}' AND digest = sha3(payload)" | sort >"$STATE/found"
        expect "committed rows of ${file##*.} that are missing" '' "$(cut -d ' ' -f 1 "$file" | sort | comm -23 - "$STATE/found")"
    done
    rows=$(sql 'SELECT count(*) FROM entry')
    expect 'counter shared by both writers' "$rows" "$(sql 'SELECT entries FROM counter')"
    echo "integrity_check, $rows rows, shared counter"
}
