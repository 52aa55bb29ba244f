/**
 * The survey of a machine: a script that reports its system, addresses, packages and agent, and the parser of that
 * report. The script changes nothing, and needs only Debian's base system with iproute2.
 */
import { isIPv4 } from 'node:net'

export const DATA_DIR = '/var/lib/hivemind'
/**
 * Every script that changes a machine holds this lock. It outlives a lost connection, so the next run must wait for it.
 */
export const LOCK = '/run/hivemind-setup.lock'
/** The directory in which a run leaves the files that let the next run continue. */
export const STATE_DIR = '/var/lib/hivemind-setup'

export interface Survey {
  /** Equal only if two destinations lead to one machine. Clones of a disk image may share a machine ID. */
  readonly identity: string
  readonly hostName: string
  /** The distribution and its version, such as `debian 13`. */
  readonly system: string
  /** As dpkg names it; empty without dpkg. */
  readonly architecture: string
  readonly hasSystemd: boolean
  readonly hasLoopDevices: boolean
  /** What its control groups cannot limit, by the rule with which a hypervisor refuses containers. */
  readonly missingControllers: readonly string[]
  readonly cores: number
  readonly memoryBytes: number
  readonly freeDiskBytes: number
  /** How far its clock is at least ahead of ours; negative if it is behind. */
  readonly clockOffsetMs: number
  /** Its IPv4 addresses, the best for a cluster first. */
  readonly addresses: readonly string[]
  /** Its own address at which ssh has arrived. */
  readonly sshAddress: string
  /** Programs by the TCP port on which they listen. */
  readonly listeners: ReadonlyMap<number, string>
  readonly hasUfw: boolean
  readonly hasDocker: boolean
  /** Installed packages, and the names that they provide. */
  readonly packages: ReadonlySet<string>
  /** The version of hivemind; empty unless it is completely installed. */
  readonly version: string
  /** Null until `init` or `join`. The IDs are empty as long as they are unknown. */
  readonly agent: { readonly cluster: string; readonly node: string } | null
  /** The ID of the setup that has created its cluster here, or an empty text. */
  readonly foundedBy: string
  /** Whether `upgrade run` has begun here, and has not seen the cluster healthy since. */
  readonly isUpgrading: boolean
}

const CGROUPS = '/sys/fs/cgroup'

/** Each line is a name and a value. */
export const SURVEY_SCRIPT: string = `set +e
[ ! -e ${LOCK} ] || flock -n ${LOCK} true || { echo 'hivemind: waiting for an earlier run' >&2; flock ${LOCK} true; }
exec 2> /dev/null
echo "clock $(date +%s)"
echo "identity $(cat /proc/sys/kernel/random/boot_id) $(readlink /proc/self/ns/net)"
echo "host $(uname -n)"
echo "ssh $0"
echo "system $(. /etc/os-release; echo "$ID \${VERSION_ID-}")"
echo "architecture $(dpkg --print-architecture)"
echo "cores $(nproc)"
sed -n 's/^MemTotal: */memory /p' /proc/meminfo
echo "disk $(df -k --output=avail /var/lib ${DATA_DIR} | tail -n 1)"
ip -4 -o address show up scope global | sed 's/^/address /'
ss -Hltnp | sed 's/^/listener /'
test -d /run/systemd/system && echo systemd yes
test -e /dev/loop-control && echo loop yes
for name in memory cpu pids; do
  if [ -e ${CGROUPS}/cgroup.controllers ]; then grep -qw $name ${CGROUPS}/cgroup.controllers && test -w ${CGROUPS}
  else test -w ${CGROUPS}/$name
  fi || echo "missing-controller $name"
done
ufw status | grep -q '^Status: active' && echo ufw yes
command -v dockerd > /dev/null && echo docker yes
dpkg-query -W -f '\${db:Status-Status} \${Package}, \${Provides}\\n'
dpkg-query -W -f 'hivemind-\${db:Status-Status} \${Version}\\n' hivemind || hivemind --version
for file in ${DATA_DIR}/agent.json ${DATA_DIR}/member.json ${STATE_DIR}/founded-by ${STATE_DIR}/upgrading; do
  [ ! -e $file ] || echo "$(basename $file) $(tr -d ' \\n' < $file)"
done`

/** RFC 1918, and the range of RFC 6598, which VPNs such as Tailscale use. */
export const isPrivate = (address: string): boolean =>
  /^(10|172\.(1[6-9]|2\d|3[01])|192\.168|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7]))\./.test(address)

/** Devices that lead to guests and containers of the machine. */
const INNER_DEVICE = /^(docker|br-[0-9a-f]{12}|virbr|lx[cd]br|incusbr|podman|cni|hn)/

function rankAddresses(lines: readonly string[]): string[] {
  const found = lines
    .map(line => line.split(/[\s/]+/))
    .map(([, device = '', , address = '']) => ({ device, address }))
    .filter(({ device, address }) => isIPv4(address) && !INNER_DEVICE.test(device))
  const publicDevices = found.filter(({ address }) => !isPrivate(address)).map(({ device }) => device)
  // A private address beside a public one often leads nowhere, such as the anchor of a floating address.
  const rank = ({ device, address }: (typeof found)[number]): number =>
    !isPrivate(address) ? 1 : publicDevices.includes(device) ? 2 : 0
  return found.sort((one, other) => rank(one) - rank(other)).map(({ address }) => address)
}

/** Pure. The machine has read its clock at some time between `askedAt` and `answeredAt`. */
export function parseSurvey(text: string, askedAt: number, answeredAt: number): Survey {
  const lines = Map.groupBy(text.split('\n'), line => line.split(' ')[0])
  const all = (name: string): string[] => (lines.get(name) ?? []).map(line => line.slice(name.length).trim())
  const one = (name: string): string => all(name)[0] ?? ''
  const number = (name: string): number => Number.parseInt(one(name), 10) || 0
  const clock = number('clock') * 1_000
  const agentFile = one('member.json') || one('agent.json')
  const field = (name: string): string => new RegExp(`"${name}":"(\\w{16,})"`).exec(agentFile)?.[1] ?? ''
  return {
    identity: one('identity'),
    hostName: one('host'),
    system: one('system'),
    architecture: one('architecture'),
    hasSystemd: lines.has('systemd'),
    hasLoopDevices: lines.has('loop'),
    missingControllers: all('missing-controller'),
    cores: number('cores'),
    memoryBytes: number('memory') * 1_024,
    freeDiskBytes: number('disk') * 1_024,
    clockOffsetMs: clock - Math.min(answeredAt, Math.max(askedAt, clock)),
    addresses: rankAddresses(all('address')),
    sshAddress: one('ssh').split(' ')[2] ?? '',
    listeners: new Map(
      all('listener').map(line => [Number(/:(\d+)\s/.exec(line)?.[1]), /"(.*?)"/.exec(line)?.[1] ?? 'another program'])
    ),
    hasUfw: lines.has('ufw'),
    hasDocker: lines.has('docker') && lines.has('systemd'),
    packages: new Set(all('installed').flatMap(line => line.match(/(?<=^|, )[^\s,]+/g) ?? [])),
    version: one('hivemind-installed') || one('hivemind'),
    agent:
      lines.has('agent.json') || lines.has('member.json') ? { cluster: field('cluster'), node: field('id') } : null,
    foundedBy: one('founded-by'),
    isUpgrading: lines.has('upgrading')
  }
}
