# fio overwrites files at random offsets and reads them back. See driver.sh.
UNITS=2
FILES=8

# Each block contains its offset and the step's number, so the verification also detects data of an earlier step.
job() {
    fio --name=job --filename="f$(($1 % FILES))" --size=${UNITS}M --rw=randwrite --bs=16k --ioengine=psync --direct=1 \
        --fsync=32 --end_fsync=1 --fallocate=none --verify=pattern --verify_pattern="$(printf '0x%08x' "$1")%o" \
        --verify_fatal=1 --verify_state_save=0 --eta=never "${@:2}" >&2
}

prepare() { fio --version; }

step() { job "$1"; }

verify() {
    local n files=0
    # The last successful step of each file.
    for n in $(awk -v files=$FILES '{ last[$1 % files] = $1 } END { for (f in last) print last[f] }' "$STATE/done.$CLIENT"); do
        job "$n" --verify_only --allow_file_create=0 || fail "f$((n % FILES)) does not contain the data of step $n"
        files=$((files + 1))
    done
    echo "every block of $files files"
}
