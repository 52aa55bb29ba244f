/** The user data of new machines, unless there is a secret `fleet-user-data`. `user-data.ts` fills in its words. */
export const BOOT_SCRIPT = String.raw`#!/bin/sh
set -eu
umask 077
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
cd "$(mktemp -d)"

# cloud-init needs Python, so that is there while curl is not.
post() {
  if command -v curl > /dev/null; then
    curl --fail --silent --max-time 5 --header 'Authorization: Bearer {{bootkey}}' --data-binary @- "$1"
  else
    python3 -c 'import sys, urllib.request as r
r.urlopen(r.Request(sys.argv[1], sys.stdin.buffer.read(), {"Authorization": "Bearer {{bootkey}}"}), timeout=5)' "$1"
  fi
}

# hivemind fleet list shows it.
report() {
  echo "hivemind: $1" >&2
  : > reported
  for server in {{booturls}}; do
    printf '%s' "$1" | head -c 1000 | post "$server" 2> /dev/null && break
  done
  return 0
}

last_line() { tr '\r' '\n' < output | grep . | tail -n 1; }

# step NAME ATTEMPTS COMMAND...
step() {
  name=$1 attempts=$2
  shift 2
  rm -f reported
  for attempt in $(seq "$attempts"); do
    while sleep 20 > /dev/null 2>&1; do report "$name: takes long: $(last_line)"; done &
    watcher=$! status=0
    "$@" < /dev/null > output 2>&1 || status=$?
    kill "$watcher" || :
    cat output
    if [ "$status" = 0 ]; then
      [ ! -e reported ] || report "$name: done"
      return
    fi
    report "$name: attempt $attempt of $attempts has failed: $(last_line)"
    sleep 5
  done
  return 1
}

# A new machine updates itself, and holds the locks of apt meanwhile. Its package lists may be empty or old.
apt_install() {
  [ "$attempt" = 1 ] || apt-get update
  apt-get -o DPkg::Lock::Timeout=60 install --yes "$@"
}

download() {
  for url in {{package}}; do
    curl --fail --silent --show-error --location --connect-timeout 10 --output hivemind.deb "$url" &&
      echo '{{sha256}}  hivemind.deb' | sha256sum --check --quiet && return
  done
  return 1
}

# Until the interface of the private network is up, the route leads through the public one.
find_address() {
  address=$(ip -4 -o route get "$1" | sed -n 's/.* src \([0-9.]*\).*/\1/p')
  case $address in 10.* | 172.1[6-9].* | 172.2[0-9].* | 172.3[01].* | 192.168.*) return ;; esac
  echo "no private network leads to $1"
  return 1
}

# Without an ssh key, root gets a password that has expired. Packages that create an account then fail in chfn.
if chage --list root | grep -q 'must be changed'; then
  chage --lastday "$(date +%F)" root
  trap 'chage --lastday 0 root' EXIT
fi

peer='{{privatepeer}}' packages='{{rolepackages}}' listen=
if [ -n "$peer" ]; then
  step 'find the private address' 120 find_address "$peer"
  listen="--listen $address:7400"
fi
command -v curl > /dev/null || step 'install curl' 120 apt_install curl ca-certificates
if [ -n "$packages" ]; then
  had_nginx=$(command -v nginx || :)
  # An image may have these programs from elsewhere. If not, the roles say what they lack.
  step 'install the packages of the roles' 30 apt_install --no-install-recommends --no-upgrade --no-remove $packages ||
    report 'goes on without the packages of the roles'
  # Debian starts an nginx of its own, which takes the port of the role.
  [ "$had_nginx" = "$(command -v nginx || :)" ] || step 'stop the nginx of Debian' 3 systemctl disable --now nginx
fi
step 'download hivemind' 120 download
step 'install hivemind' 120 apt_install ./hivemind.deb
if command -v ufw > /dev/null; then
  for port in {{ports}}; do step "open port $port" 120 ufw allow "$port"; done
  # The bridges of guests, which only a hypervisor has.
  for rule in 'allow in' 'route allow in' 'route allow out'; do step 'let guests through' 120 ufw $rule on hn+; done
fi
echo '{{token}}' > token
step 'join the cluster' 1 hivemind join {{peers}} --name '{{name}}' --token-file token --wait 10m $listen
rm token hivemind.deb
`
