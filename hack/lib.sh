# shellcheck shell=bash
# Shared by the scripts of hack/: the cache, progress lines, waiting, system packages and compiler flags.
set -euo pipefail

say() { printf '%s\n' "$*" >&2; }
die() { say "error: $*" && exit 1; }
is_root() { [ "$(id -u)" = 0 ]; }

# has PROGRAM says whether it is on the PATH. Windows' npm, which WSL puts there, does not count: it refuses packages for Linux.
has() {
	local path
	path=$(command -v "$1") && [[ $1 != npm || ! -e $path.cmd ]]
}

[ "$(uname)" = Linux ] || die "this command needs Linux. Run it in a virtual machine, or in WSL 2 on Windows." \
	"To try Relayfleet without Linux, follow the quickstart on a laptop: docs/quickstart.md." \
	"'make test-unit' runs the tests that need only Go."
shopt -s inherit_errexit
unset CDPATH
umask 022 # Under root, PostgreSQL runs as another user, who has to enter the cache.

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
if is_root; then CACHE=/var/cache/relayfleet; else CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/relayfleet; fi
CACHE=$(realpath -m "${RELAYFLEET_CACHE:-$CACHE}")
CHECKOUT_ID=$(printf '%s' "$UID $ROOT" | sha256sum | cut -c1-8)
ARCH=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
export RELAYFLEET_CACHE=$CACHE CGO_ENABLED=0 PATH=$PATH:/usr/sbin:/sbin
export RELAYFLEET_TEST_SERVERS=1 # Without it, the tests that need a server skip.
{ mkdir -p "$CACHE" 2>/dev/null && [ -w "$CACHE" ]; } || die "$CACHE is not writable. Set RELAYFLEET_CACHE to a folder of yours."

NETWORK_ADVICE="Check the network and its proxy settings, then run the same command again."

# step TITLE USUAL COMMAND... runs a command and says when it begins, that it still runs, and how long it took.
# Do not put it before && or ||: that would switch `set -e` off for the command.
step() (
	title=$1 usual=$2 SECONDS=0 BACKGROUND=()
	shift 2
	say "$title (usually $usual) ..."
	# The reader ends with its input, so it cannot outlive the step.
	exec 8> >(while read -rt 15 || (($? > 128)); do say "$title: $SECONDS s so far"; done)
	trap 'say "$title: FAILED after $SECONDS s"' EXIT
	("$@") 8>&-
	trap - EXIT
	say "$title: done in $SECONDS s"
)

# await SECONDS COMMAND... repeats a command until it succeeds, and fails after that time.
await() {
	local deadline=$((SECONDS + $1))
	shift
	until "$@" &>/dev/null; do
		((SECONDS < deadline)) || return 1
		sleep 0.3
	done
}

# in_background COMMAND... starts a command that ends with this script at the latest.
BACKGROUND=()
in_background() {
	(
		BACKGROUND=()
		"$@"
	) 7>&- & # 7 is the lock of hack/demo/run.
	BACKGROUND+=($!)
}

await_background() {
	while ((${#BACKGROUND[@]})); do
		wait "${BACKGROUND[0]}"
		BACKGROUND=("${BACKGROUND[@]:1}")
	done
}

# end_tree PID... ends processes with all their descendants. An installation may finish: it would leave dpkg broken.
end_tree() {
	local pid children
	for pid; do
		[ "$(cat "/proc/$pid/comm" 2>/dev/null)" != apt-get ] || continue
		read -ra children <<<"$(pgrep -d ' ' -P "$pid")"
		kill "$pid" 2>/dev/null || true
		end_tree "${children[@]}"
	done
}

# on_exit CODE runs when the script ends, the newest first.
on_exit() {
	ON_EXIT="$1; ${ON_EXIT:-}"
	trap 'set +e; eval "$ON_EXIT"' EXIT
}
on_exit 'end_tree "${BACKGROUND[@]}"'

# quietly COMMAND... shows the end of a command's output only if it fails.
quietly() {
	local output
	output=$("$@" 2>&1) || { tail -n 15 <<<"$output" >&2 && return 1; }
}

need_go() {
	! has go || return 0
	[ -z "${SUDO_USER:-}" ] || die 'Go is not on the PATH, which sudo resets. If Go is installed, pass your PATH on, as in: sudo env "PATH=$PATH" make demo'
	die "Go is missing. Install the version that go.mod names, or a newer one."
}

# need_disk GIGABYTES fails early if a cache has less free space.
need_disk() {
	local folder free
	for folder in "$CACHE" "$(GOTOOLCHAIN=local go env GOCACHE)"; do
		mkdir -p "$folder"
		free=$(df --output=avail -BM "$folder" | tail -n 1 | tr -dc 0-9)
		((free >= $1 * 1024)) ||
			die "$folder has $free MB free and needs $1 GB. Free some space, or point RELAYFLEET_CACHE and GOCACHE to a larger disk."
	done
}

may_install() { is_root && has apt-get && [ "${INSTALL:-1}" != 0 ]; }
ask_to_install() { die "system packages are missing. On Debian or Ubuntu: sudo apt-get install --no-install-recommends $*"; }

# apt_get ARGUMENTS... reads the package lists only when it fails without, and waits for the other scripts' calls.
apt_get() {
	local apt=(flock "$CACHE/apt.lock" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o APT::Sandbox::User=root)
	"${apt[@]}" "$@" &>/dev/null || { quietly "${apt[@]}" update && quietly "${apt[@]}" "$@"; }
}

# install_packages NAME... installs the Debian packages that are missing, or says how to.
install_packages() {
	local name missing=()
	for name; do
		[ "$(dpkg-query -W -f '${db:Status-Status}' "$name" 2>/dev/null)" = installed ] || missing+=("$name")
	done
	((${#missing[@]})) || return 0
	may_install || ask_to_install "${missing[@]}"
	install_missing() { apt_get install -y --no-install-recommends "${missing[@]}" || die "apt-get failed. $NETWORK_ADVICE"; }
	step "install ${missing[*]}" "15 s" install_missing
}

has pgrep || install_packages procps # end_tree needs it.

# missing_service_tools prints the missing packages among those that fetch and run PostgreSQL and Kafka.
missing_service_tools() {
	has micromamba || has npm || echo npm
	has java || echo default-jre-headless
	has mvn || echo maven
}

# install_service_tools installs those packages, if allowed.
install_service_tools() {
	local packages
	mapfile -t packages < <(missing_service_tools)
	if may_install; then install_packages "${packages[@]}"; fi
}

# conda-forge has Kubernetes and etcd 3.4 only for amd64.
conda_has_kubernetes() { has micromamba && [ "$ARCH" = amd64 ]; }

need_java_17() {
	[[ $(java -version 2>&1) =~ version\ \"([0-9]+) ]] || die "'java -version' fails. Install Java 17 or newer."
	((BASH_REMATCH[1] >= 17)) || die "Kafka needs Java 17 or newer, and the java on the PATH is older."
}

# install_core_programs installs the programs that `make test` needs, or prints one command for all of them.
install_core_programs() {
	local packages
	mapfile -t packages < <(missing_service_tools)
	conda_has_kubernetes || has curl || packages+=(curl)
	! has dpkg-query || packages+=(ca-certificates)
	install_packages "${packages[@]}"
	need_java_17
}

# install_test_programs installs the programs that `make test-all` runs and hack/fetch does not have, or prints one command for all of them.
install_test_programs() {
	local packages
	mapfile -t packages < <(missing_service_tools)
	has curl || packages+=(curl)
	has kcat || packages+=(kcat)
	has openssl || packages+=(openssl)
	has psql || packages+=(postgresql-client)
	has pgbouncer || packages+=(pgbouncer)
	if ! has chromium; then
		packages+=(chromium fonts-dejavu-core)
		say "The tests need Chromium. Ubuntu's is a snap, so where snaps do not run, put a link named chromium to any Chrome on the PATH."
	fi
	compgen -G '/usr/lib/*/faketime/libfaketime.so.1' >/dev/null || packages+=(libfaketime)
	# The guide to restores needs a server with its own pg_dump, which the package from npm lacks.
	has micromamba || compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null || packages+=(postgresql)
	install_packages "${packages[@]}"
}

# download_modules PACKAGE... downloads the Go modules that these packages import.
download_modules() {
	# The second command tells a failed download from a mistake in the source, which the compiler will name.
	go list -deps "$@" &>/dev/null || quietly go mod download || die "Go modules cannot be downloaded. $NETWORK_ADVICE"
}

# compile_quickly PATTERN... has every later go command leave out debug information, and optimisation for these packages.
# Releases and `make bench` never use it.
compile_quickly() {
	local pattern flags
	flags="$(GOTOOLCHAIN=local go env GOFLAGS) -ldflags=-w '-gcflags=all=-dwarf=false -c=1'"
	for pattern; do flags+=" '-gcflags=$pattern=-dwarf=false -c=1 -N -l'"; done
	export GOFLAGS=$flags
}

# Demo, tests and linter share one build cache. The relay and its libraries stay optimised: tests have time limits.
use_test_flags() { compile_quickly k8s.io/... sigs.k8s.io/...; }

# compile ARGUMENTS... is go for commands that only compile: a third faster when the compiler rarely collects garbage.
compile() { GOGC=off GOMEMLIMIT=1GiB go "$@"; }

# part TITLE USUAL COMMAND... is a step whose time is printed again when the outermost script ends.
part() {
	local began=$SECONDS
	step "$@"
	printf '%5d s  %s\n' $((SECONDS - began)) "$1" >>"$RELAYFLEET_TIMES"
}

time_parts() {
	[ -z "${RELAYFLEET_TIMES:-}" ] || return 0
	RELAYFLEET_TIMES=$(mktemp)
	export RELAYFLEET_TIMES
	on_exit 'printf "\nTime of each finished part (some run side by side):\n%s\n%5d s  in all\n" "$(<"$RELAYFLEET_TIMES")" $SECONDS; rm "$RELAYFLEET_TIMES"'
}
