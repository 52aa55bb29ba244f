/**
 * The default user data of new machines. The secret `fleet-user-data` replaces it, and `user-data.ts` fills in the
 * placeholders.
 */
import { INSTALL_STEPS } from '@hivemind/installer/steps'

export const BOOT_SCRIPT = String.raw`#!/bin/sh
${INSTALL_STEPS}
retries=120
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

download() {
  for url in {{package}}; do
    curl --fail --silent --show-error --location --connect-timeout 10 --output hivemind.deb "$url" &&
      echo '{{sha256}}  hivemind.deb' | sha256sum --check --quiet && return
  done
  return 1
}

# apt would only say that dependencies are missing.
check_processor() {
  set -- "$(dpkg --print-architecture)" "$(dpkg --field hivemind.deb Architecture)"
  case $2 in "$1" | all) return ;; esac
  echo "this machine is $1, but the package is for $2"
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
# An image may have these programs from elsewhere. If not, the roles say what they lack.
[ -z "$packages" ] || install_role_packages 30 $packages || report 'goes on without the packages of the roles'
step 'download hivemind' 120 download
step 'check the processor' 1 check_processor
install_hivemind
if command -v ufw > /dev/null; then
  for port in {{ports}}; do open_port "$port"; done
  admit_guests_to_ufw
fi
! command -v dockerd > /dev/null || admit_guests_beside_docker || report 'goes on although Docker may block guests'
echo '{{token}}' > token
join_cluster {{peers}} --name '{{name}}' --token-file token --wait 10m $listen
rm token hivemind.deb
`
