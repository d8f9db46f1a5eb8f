# rsync copies a growing local tree to MooseFS, and replaces and deletes files there. See driver.sh.
UNITS=6

prepare() { mkdir -p "$STATE/source/latest"; }

step() {
    local i
    cd "$STATE/source"
    mkdir "$1"
    for i in 1 2 3 4; do head -c $((RANDOM * 2 + 1)) /dev/urandom >"$1/f$i"; done
    rm -f latest/*
    head -c 20000 /dev/urandom | tee "latest/$1" >latest/replaced
    rsync --archive --ignore-times --delete "$1" latest "$DIR/"
}

verify() {
    rsync --recursive --perms --checksum --delete --dry-run --itemize-changes "$STATE/source/" "$DIR/" >"$STATE/differences"
    expect 'differences from the source' '' "$(head -n 5 "$STATE/differences")"
    echo "checksums of $(find . -type f | wc -l) files"
}
