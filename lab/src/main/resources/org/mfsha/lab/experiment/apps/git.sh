# A git repository and its work tree on MooseFS. See driver.sh.
UNITS=1
unset "${!GIT_@}" # if git started make, these variables refer to another repository
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1 GIT_DIR=.git

prepare() {
    git init --quiet --initial-branch=main
    git config user.name lab
    git config user.email lab@example.org
    git config gc.auto 0
}

step() {
    mkdir -p "d$(($1 % 5))"
    head -c 6000 /dev/urandom | base64 >"d$(($1 % 5))/f$(($1 % 23))"
    git add --all
    git commit --quiet --message="step $1"
    if (($1 % 25 == 0)); then git gc --quiet; fi
    git rev-parse HEAD
}

verify() {
    git fsck --full --strict --no-dangling
    git rev-list main | sort >"$STATE/found"
    expect 'commits that are missing' '' "$(cut -d ' ' -f 3 "$STATE/done.$CLIENT" | sort | comm -23 - "$STATE/found")"
    # git appends to the reflog with O_APPEND.
    git reflog --format=%H main | sort >"$STATE/reflog"
    expect 'commits that are missing from the reflog' '' "$(comm -23 "$STATE/found" "$STATE/reflog")"
    # A new index has no cached file times, so git reads every file.
    rm .git/index
    git read-tree HEAD
    git status --porcelain >"$STATE/changed"
    expect 'files that differ from the last commit' '' "$(<"$STATE/changed")"
    echo "fsck, $(wc -l <"$STATE/found") commits, reflog, work tree"
}
