# Installs and downloads Debian packages. Sourced by deploy/quickstart, deploy/package, deploy/archive and tests/run.
# Requires root or sudo only if a package is missing.

# shellcheck disable=SC2034 # The scripts that source this file use it.
BUILD_PACKAGES="binutils libc6-dev ninja-build pkg-config libevent-dev libjson-c-dev libyaml-dev libcurl4-openssl-dev
    libssl-dev libre2-dev libunistring-dev libsqlite3-dev liblz4-dev libpq-dev libcjose-dev uthash-dev libcrypt-dev zlib1g-dev
    libwslay-dev libxxhash-dev"
PACKAGE_PACKAGES="debhelper dpkg-dev git"

# missing_packages NAME…: Prints the packages that are not installed.
missing_packages() {
    local name
    for name in "$@"; do
        dpkg-query -W -f='${db:Status-Status}' "$name" 2>/dev/null | grep -qx installed || echo "$name"
    done
}

# as_root COMMAND…: Runs the command as root, using sudo if necessary.
as_root() {
    if [ "$(id -u)" -eq 0 ]; then
        "$@"
    elif command -v sudo >/dev/null; then
        sudo "$@"
    else
        echo "sudo is not installed, so run this command as root: $*" >&2
        return 1
    fi
}

# quietly COMMAND…: Runs the command and prints its output only if it fails.
quietly() {
    local output
    if ! output=$("$@" 2>&1); then
        printf '%s\n' "$output" | tail -n 30 >&2
        return 1
    fi
}

# apt_get ARGUMENT…: Runs apt-get quietly as root. If another program has locked APT, it waits for up to 15 minutes.
apt_get() {
    local output tries=0
    until output=$(as_root env LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get -qq "$@" 2>&1); do
        if [[ $output != *"Could not get lock"* ]] || [ "$tries" -ge 900 ]; then
            printf '%s\n' "$output" | tail -n 30 >&2
            return 1
        fi
        [ "$tries" -gt 0 ] || echo "Waiting for another program that has locked APT"
        tries=$((tries + 1))
        sleep 1
    done
}

# install_packages NAME…: Installs the packages that are missing.
install_packages() {
    local missing
    # shellcheck disable=SC2046 # Package names contain no spaces.
    missing=$(echo $(missing_packages "$@"))
    [ -n "$missing" ] || return 0
    if ! command -v apt-get >/dev/null; then
        echo "apt-get was not found; use Debian 12 or 13, or install the equivalents of these packages: $missing" >&2
        return 1
    fi
    if [ "$(id -u)" -ne 0 ] && ! command -v sudo >/dev/null; then
        echo "missing packages: $missing" >&2
        echo "sudo is not installed, so run this command as root and try again: apt-get install $missing" >&2
        return 1
    fi
    as_root true || return 1 # Let sudo ask for the password before the output is hidden.
    echo "Installing packages: $missing"
    # shellcheck disable=SC2086
    if ! apt_get update || ! apt_get install -y --no-install-recommends $missing; then
        echo "apt-get could not install: $missing" >&2
        echo "fix the error above, for example in your APT sources or network connection, and try again (this script is tested on Debian 12 and 13)" >&2
        return 1
    fi
}

is_debian_12() {
    grep -qsx VERSION_CODENAME=bookworm /etc/os-release
}

# download_from_debian_12 NAME: Downloads a package into the current directory, without changing the system's APT sources or lists.
download_from_debian_12() {
    local mirror apt=(apt-get -qq -o "Dir::Etc::SourceList=$PWD/apt/sources.list" -o Dir::Etc::SourceParts=/dev/null
        -o "Dir::State::Lists=$PWD/apt/lists" -o "Dir::Cache=$PWD/apt")
    # shellcheck disable=SC2016 # apt-get expands the field.
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
    if [ -z "$mirror" ]; then
        echo "cannot download $1 because APT knows no Debian mirror; run apt-get update and try again" >&2
        return 1
    fi
    mkdir -p apt/lists/partial
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror bookworm main" >apt/sources.list
    quietly "${apt[@]}" update && quietly "${apt[@]}" download "$1" && rm -r apt
}

# fetch_package NAME DIR: Unpacks a Debian package into DIR/NAME without installing it, so no service is started or changed.
fetch_package() {
    mkdir -p "$2" || return 1
    (flock 9 && fetch_package_locked "$@") 9<"$2" # Several tests may need the same package at the same time.
}

fetch_package_locked() {
    local name=$1 dir=$2/$1 new=$2/$1.new
    [ -d "$dir/usr" ] && return 0
    echo "Downloading the Debian package $name"
    rm -rf "$dir" "$new"
    mkdir -p "$new"
    if [ "$name" = prometheus-alertmanager ] && ! is_debian_12; then # The compatibility tests describe its version 0.25.
        (cd "$new" && download_from_debian_12 "$name") || return 1
    elif ! (cd "$new" && apt-get download -qq ${TOCSIN_APT_INDEX:+-o "Dir::Cache::pkgcache=$TOCSIN_APT_INDEX"} "$name" >/dev/null 2>&1); then
        apt_get update || return 1
        (cd "$new" && quietly apt-get download -qq "$name") || {
            echo "apt-get could not download the package $name" >&2
            return 1
        }
    fi
    dpkg-deb -x "$new/$name"_*.deb "$new" || return 1
    rm -f "$new/$name"_*.deb
    mv "$new" "$dir" # The rename is atomic, so a partial download is never used.
}

# fetch_prometheus DIR: Provides the binary DIR/prometheus/usr/bin/prometheus.
fetch_prometheus() {
    fetch_package prometheus "$1"
}

# fetch_alertmanager DIR: Provides the binary DIR/prometheus-alertmanager/usr/alertmanager, which must be run from its own directory.
# Debian's build reads its default template from /usr/share, so this copy is patched to use a relative path instead.
fetch_alertmanager() {
    local usr=$1/prometheus-alertmanager/usr
    fetch_package prometheus-alertmanager "$1" || return 1
    [ -x "$usr/alertmanager" ] && return 0
    LC_ALL=C sed 's|/usr/share/prometheus|././/share/prometheus|g' "$usr/bin/prometheus-alertmanager" >"$usr/alertmanager.$$" &&
        chmod 755 "$usr/alertmanager.$$" && mv "$usr/alertmanager.$$" "$usr/alertmanager"
}
