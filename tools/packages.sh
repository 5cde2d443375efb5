# shellcheck shell=bash
# The packages that `./dev` needs, and how it installs them. `./dev` sources this file.
# Names differ between releases; what is listed exists on Debian 12 and 13.

boost_package() {
  local codename=
  # shellcheck source=/dev/null
  codename=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
  case $codename in
    bookworm) echo libboost1.81-dev ;;
    *) echo libboost-dev ;;
  esac
}

# Without dpkg-dev, meson installs the library into lib64, where CMake and pkg-config do not look.
engine_packages() {
  echo g++ meson ninja-build pkgconf python3 ccache dpkg-dev libabsl-dev libpq-dev libpqxx-dev \
    librocksdb-dev libsqlite3-dev libssl-dev libxxhash-dev
}
# A user builds a program with these.
cmake_packages() { echo cmake make; }
build_packages() {
  engine_packages
  echo "clang-$(clang_version)" mold curl ca-certificates libflatbuffers-dev \
    flatbuffers-compiler "$(boost_package)" prometheus-cpp-dev zlib1g-dev \
    libspdlog-dev libfmt-dev libcli11-dev libgtest-dev libgmock-dev librapidcheck-dev \
    libbenchmark-dev libcurl4-openssl-dev libre2-dev libicu-dev libmimalloc-dev liblz4-dev
}
postgres_packages() { echo postgresql postgresql-client; }
# Debian 12 has promtool in the server's package; later releases give it one of its own.
promtool_package() {
  if grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
    echo prometheus
  else
    echo promtool
  fi
}
quick_test_packages() {
  echo git pgbouncer nginx-light docker-registry libfaketime openssl sqlite3 tzdata
}
test_packages() {
  quick_test_packages
  echo caddy cmake rsyslog rsyslog-gnutls etcd-server wrk python3-yaml zsh fish jq \
    "$(promtool_package)"
}
patroni_packages() { echo patroni python3-etcd; }
demo_packages() { echo docker-registry git openssl; }
deb_packages() { echo build-essential debhelper; }
image_packages() { echo mmdebstrap umoci; }
deploy_packages() { echo curl haproxy iproute2 nodejs npm python3-yaml zsh; }
# clang-tidy 22 skips library headers and is several times faster. Only Debian 12's security suite
# has it. This asks apt for its sources, because a fresh machine has no package lists yet.
clang_version() {
  if grep -qx VERSION_CODENAME=bookworm /etc/os-release &&
    [[ $(apt-get --print-uris update 2>/dev/null) == */bookworm-security/* ]]; then
    echo 22
  else
    echo 19
  fi
}
lint_packages() {
  echo {clang,clang-tidy}-"$(clang_version)" clang-format-19 shellcheck flake8 mypy
}
fuzz_packages() { echo "libclang-rt-$(clang_version)-dev"; }
outside_packages() { echo nodejs npm; }
# Ubuntu has Chromium only as a snap. There the console's tests use a browser that is on PATH.
console_packages() {
  if grep -qx ID=debian /etc/os-release; then
    echo chromium-headless-shell fonts-dejavu-core
  fi
}

# Prints those of its arguments that are not installed. A command that is there by other means
# counts for the package of its name: some machines bring a newer nginx or Node.js of their own.
missing_packages() {
  local installed package
  installed=$(dpkg-query -W -f='${db:Status-Status} ${Package}\n' "$@" 2>/dev/null |
    sed -n 's/^installed //p' || true)
  for package in "$@"; do
    if grep -qxF -- "$package" <<<"$installed"; then
      continue
    elif [[ $package == nginx-light ]] && command -v nginx >/dev/null; then
      continue
    elif [[ $package =~ ^(caddy|cmake)$ ]] && command -v "$package" >/dev/null; then
      continue
    elif [[ $package =~ ^(prometheus|promtool)$ ]] && command -v promtool >/dev/null; then
      continue
    elif [[ $package =~ ^(nodejs|npm)$ ]] && command -v npm >/dev/null; then
      continue
    fi
    echo "$package"
  done
}

# Installs what is missing of the packages named. Never touches apt when nothing is missing, so
# that it is safe while servers run.
setup() {
  command -v dpkg-query >/dev/null ||
    die "needs Debian 12 or 13: there is no dpkg here"
  local missing
  mapfile -t missing < <(missing_packages "$@")
  if ((${#missing[@]} == 0)); then
    return 0
  fi
  local as_root
  find_root "these packages are missing, and installing needs root: ${missing[*]}"
  echo "dev: installing ${missing[*]}"
  install_packages "${missing[@]}"
}

# find_root COMPLAINT: sets `as_root` to the words that run a command as root.
find_root() {
  as_root=()
  if ((EUID != 0)); then
    command -v sudo >/dev/null || die "$1"
    as_root=(sudo)
    [[ -t 0 ]] || as_root=(sudo -n)
  fi
}

install_packages() {
  # Packages of servers start them. Ours are private to a test or a run, so none may start: a
  # policy-rc.d that says no is put in place for the time of the installation.
  local policy=/usr/sbin/policy-rc.d status=0
  local -a apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q
    -o DPkg::Lock::Timeout=600 -o Dpkg::Use-Pty=0)
  if [[ ! -e $policy ]]; then
    # shellcheck disable=SC2016
    "${as_root[@]}" sh -c 'printf "#!/bin/sh\nexit 101\n" >"$1" && chmod 755 "$1"' sh "$policy"
    # shellcheck disable=SC2064
    trap "${as_root[*]} rm -f $policy" EXIT
  fi
  "${apt[@]}" update || echo "dev: apt-get update failed; going on with the lists there are" >&2
  "${apt[@]}" install -y --no-install-recommends "$@" || status=$?
  if [[ -n $(trap -p EXIT) ]]; then
    "${as_root[@]}" rm -f "$policy"
    trap - EXIT
  fi
  ((status == 0)) || die "apt could not install: $*"
}

packages_of() {
  local group
  for group in "$@"; do
    "${group}_packages"
  done
}

# setup_for GROUP...: installs what is missing of each GROUP_packages.
setup_for() {
  # shellcheck disable=SC2046
  setup $(packages_of "$@")
}

# conda_bin NAME PACKAGE PROGRAM: installs a package of conda-forge once, and prints the folder with
# its PROGRAM. It goes to /var/tmp, where the user of a test's server can read it.
conda_bin() {
  local tools
  tools=/var/tmp/halo-tools-$(id -u)
  [[ -e $tools ]] || mkdir -m 755 "$tools"
  [[ -O $tools && ! -L $tools ]] || die "$tools is not ours"
  if [[ ! -x $tools/$1/bin/$3 ]]; then
    command -v micromamba >/dev/null || die "$2 needs micromamba, which is not installed"
    micromamba create --quiet --yes --prefix "$tools/$1" --override-channels \
      --channel conda-forge "$2" >&2 || die "micromamba could not install $2"
  fi
  echo "$tools/$1/bin"
}

# Prints the folder with the programs of a Postgres version, or of the `newest`.
postgres_version_bin() {
  if [[ -x /usr/lib/postgresql/$1/bin/initdb ]]; then
    echo "/usr/lib/postgresql/$1/bin"
  elif [[ $1 == newest ]]; then
    conda_bin postgres-newest postgresql initdb
  else
    conda_bin "postgres-$1" "postgresql=$1" initdb
  fi
}

# Installs Kubernetes' API server for the benchmark, unless the caller has set its path.
setup_kube_apiserver() {
  if [[ ! -v BENCH_KUBE_APISERVER ]] && command -v micromamba >/dev/null; then
    BENCH_KUBE_APISERVER=$(conda_bin kubernetes kubernetes-server kube-apiserver)/kube-apiserver
    export BENCH_KUBE_APISERVER
  fi
}
