/** What `setup` and `upgrade run` must withstand. Each part throws at the first thing that is wrong. */
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { SteadyClient } from '../../rig/clients/steady-clients.ts'
import type { SshMachines } from '../../rig/hosts/ssh-machines.ts'
import { runSystem, until } from '../../rig/index.ts'
import type { OldRelease } from '../../rig/old-release.ts'
import { deploy, startMachines, type, visit } from './machines.ts'

interface Surroundings {
  /** The certificate of the local Docker Hub. */
  readonly trusted: string
  readonly say: (line: string) => void
  /** Builds the Debian package of a checkout, by default of this one. */
  readonly packageOf: (root?: string) => string
  readonly previous: OldRelease
}
export type Part = (machines: SshMachines, surroundings: Surroundings) => Promise<void>

const MIXED = { a: 'bookworm', b: 'trixie', c: 'bookworm' } as const
const NAMES = Object.keys(MIXED)
const SETUP = 'setup root@a root@b root@c --yes'
/** Join tokens, access tokens and recovery keys. */
const SECRET = /hm[a-z]_[\w.-]{30}/
const INSTALL = 'apt-get -qq install --yes --no-install-recommends'

async function expectRefusal(
  machines: SshMachines,
  line: string,
  reason: RegExp,
  empty: readonly string[]
): Promise<void> {
  const { code, stderr } = await machines.hivemind(line.split(' '))
  match(stderr, reason)
  equal(code, 9)
  for (const name of empty) machines.on(name).run('! ls /var/lib /var/log /run /usr/sbin | grep -e hivemind -e nginx')
}

async function expectThreeVoters(machines: SshMachines, nodes = 3): Promise<void> {
  const healthy = new RegExp(`HEALTHY.*quorum 3/3.* ${nodes} up of ${nodes}`, 's')
  await until('a healthy cluster', async () => match(await type(machines, 'status'), healthy) ?? true, 90_000)
}

export const setUpMixed: Part = async (machines, { say, trusted }) => {
  await startMachines(machines, trusted, MIXED)
  const knownHosts = join(machines.home, 'known_hosts')
  const known = readFileSync(knownHosts, 'utf8')
  writeFileSync(knownHosts, known.replace(/(?<=10.0.0.3 ).*/, readFileSync(join(machines.home, 'key.pub'), 'utf8')))
  await expectRefusal(machines, SETUP, /root@c: its host key differs/, NAMES)
  writeFileSync(knownHosts, known)
  const nft = (rules: string): string => runSystem('nsenter', '-t', String(machines.on('b').pid), '-n', 'nft', rules)
  nft('table ip closed { chain input { type filter hook input priority 0; tcp dport 7400 drop; }; }')
  await expectRefusal(machines, SETUP, /root@b: port 7400 at 10.0.0.2 cannot be reached from root@a, root@c/, NAMES)
  nft('delete table ip closed')
  say('a wrong host key and a closed port were named, and nothing was changed')

  match(await type(machines, SETUP), /built in /)
  await deploy(machines, NAMES)
  await expectThreeVoters(machines)
  say('setup and apply made Debian 12 and 13 serve the tutorial')

  await type(machines, 'role update nginx --set grpcPort=8081')
  const overHttp2 = 'curl -s --http2-prior-knowledge -H host:shop.example.com 10.0.0.2:8081'
  await until('HTTP/2', async () => machines.on('b').run(overHttp2) === 'version 1')
  const testConfig = 'cd "$(dirname "$(find /var/lib/hivemind -name access.log)")" && nginx -t -p . -c nginx.conf'
  doesNotMatch(machines.on('b').run(testConfig), /warn/)

  await startMachines(machines, trusted, { d: 'trixie' })
  await expectRefusal(machines, 'setup root@d root@c --cluster other --yes', /root@c: it belongs to another cluster/, [
    'd'
  ])
  match(await type(machines, 'setup root@d --yes'), /copied from root@.*d: joined as a member/s)
  await expectThreeVoters(machines, 4)
  say('a machine of another cluster was named; a fourth node got the package of the cluster')
}

/**
 * Cuts each script once, on each machine, when it has begun, and loses its answer. A package is first cut in the middle
 * of its upload. Random IDs do not make a script another one.
 */
const CUTTING_SSH = `[[ $* == *' -T '* ]] || exec "$@"
read -r script
step=$({ grep -o 'root@.' <<< "$*"; base64 -d <<< "$script"; } | sed -E 's/[0-9a-f-]{12,}//g' | md5sum | cut -c -12)
exec 3<&0
if base64 -d <<< "$script" | grep -q 'cat > hivemind.deb' && mkdir ~/cut-upload-$step 2> /dev/null; then
  exec "$@" < <(echo "$script"; head -c 1000000 <&3)
fi
mkdir ~/cut-$step 2> /dev/null || exec "$@" < <(exec 2>&-; echo "$script"; cat <&3)
shift
/usr/bin/ssh -o ControlPath=none "$@" < <(exec 2>&-; echo "$script"; cat <&3) > ~/cut-$step/answer 2> /dev/null &
until [ -s ~/cut-$step/answer ]; do sleep 0.05; done
[ -e ~/cut-upload-$step ] && sleep 8 || sleep 0.2
kill -9 $! 2> /dev/null
exit 255`

export const cutEachStep: Part = async (machines, { say, trusted, packageOf }) => {
  await startMachines(machines, trusted, MIXED)
  const watch = 'while sleep 0.1; do grep -ahE "hm[a-z]_.{30}" /proc/[0-9]*/cmdline; done > /var/log/command-lines'
  for (const name of NAMES) machines.on(name).run(`systemd-run sh -c '${watch} 2> /dev/null'`)
  machines.wrapSsh(`echo "$*" >> ~/command-lines\n${CUTTING_SSH}`)
  const cuts = (): number => readdirSync(machines.home).filter(name => name.startsWith('cut-')).length
  const keys: string[] = []
  for (let runs = 1; ; runs++) {
    const before = cuts()
    const { code, stdout, stderr } = await machines.hivemind([...SETUP.split(' '), '--package', packageOf()])
    keys.push(...(stdout.match(/hmr_\S+/g) ?? []))
    doesNotMatch(stderr, SECRET)
    if (code === 0) {
      say(`${cuts()} cuts in ${runs} runs`)
      break
    }
    ok(cuts() > before, `a run without a cut has failed: ${stderr}`)
  }
  await expectThreeVoters(machines)
  equal(keys.length, 1)
  equal((await type(machines, 'access-token list')).match(/^setup-/gm)?.length, 1)
  doesNotMatch(readFileSync(join(machines.home, 'command-lines'), 'utf8'), SECRET)
  for (const name of NAMES) {
    doesNotMatch(
      machines.on(name).run('{ journalctl; cat /var/log/*; hivemind log export; } 2>&1 | grep -a hm._ || :'),
      SECRET
    )
    const leftovers = 'dpkg --audit; ls /var/tmp | grep -e ^tmp -e ^hivemind-setup'
    equal(machines.on(name).try(`systemctl is-enabled nginx; ${leftovers}`), 'disabled')
  }
  writeFileSync(join(machines.home, 'recovery.key'), keys.join())
  machines.on('a').run('echo value | hivemind secret set example')
  await type(machines, 'backup save all.hivebak')
  await type(machines, 'backup verify all.hivebak --recovery-key-file recovery.key')
  say('one recovery key was shown, and opens a backup; no command line and no log has a token or key')
}

function breakPackage(good: string, folder: string): string {
  const tree = join(folder, 'broken')
  runSystem('dpkg-deb', '-R', good, tree)
  writeFileSync(join(tree, 'usr/lib/hivemind/bin/hivemind.cjs'), 'console.error("broken"); process.exit(1)\n')
  runSystem('dpkg-deb', '-Zgzip', '-z1', '--build', tree)
  return `${tree}.deb`
}

export const upgradeUnderLoad: Part = async (machines, { say, trusted, packageOf, previous }) => {
  await startMachines(machines, trusted, MIXED)
  await type(machines, `${SETUP} --package ${packageOf(previous.root)}`)
  await deploy(machines, NAMES, { hivemind: words => machines.hivemind(words, previous.hivemind) })
  const broken = breakPackage(packageOf(), machines.home)
  const untouched = (): string[] =>
    NAMES.filter(name => machines.on(name).run('dpkg-query -W hivemind').endsWith('0.1.8'))
  const stop = async (): Promise<{ readonly name: string; readonly wayBack: string }> => {
    const { code, stderr } = await machines.hivemind(['upgrade', 'run', '--package', broken, '--wait', '10s', '--yes'])
    const [, name = '', wayBack = ''] = /stopped at node (\w).*go back with: ([^\n]*)/s.exec(stderr) ?? []
    deepEqual([code, untouched()], [10, NAMES.filter(other => other !== name)], stderr)
    say(`a package that does not start stopped the upgrade at ${name}`)
    return { name, wayBack }
  }
  let requests = 0
  const clients = [...NAMES, ...NAMES].map(
    name => new SteadyClient(name, async () => await visit(name).finally(() => requests++), /^200 version 1/)
  )
  try {
    const { name, wayBack } = await stop()
    equal((await stop()).name, name)
    machines.on(name).run(wayBack)
    deepEqual(untouched(), NAMES)
    await expectThreeVoters(machines)
    say(`the way back worked; ${clients.flatMap(({ failures }) => failures).length} of ${requests} requests failed`)
    await stop()
    say(await type(machines, `upgrade run --package ${packageOf()} --yes`))
    match(await type(machines, `upgrade run --package ${packageOf()} --yes`), /no node needs/)
    await type(machines, 'upgrade finish')
    await Promise.all(clients.map(async client => await client.served()))
  } finally {
    for (const client of clients) client.stop()
  }
  deepEqual(
    clients.flatMap(({ name, failures }) => failures.map(failure => `${name}: ${failure}`)),
    []
  )
  say(`none of ${requests} requests failed`)
}

export const passFirewalls: Part = async (machines, { say, trusted, packageOf }) => {
  await startMachines(machines, trusted, MIXED)
  machines.on('b').run(`${INSTALL} sudo && useradd -m -p '*' admin &&
    echo Port 2200 > /etc/ssh/sshd_config.d/port.conf && systemctl restart ssh`)
  machines.configureSsh('Host b\nProxyJump root@a\nHostKeyAlias 10.0.0.2')
  const setup = `setup root@a admin@b:2200 --yes --package ${packageOf()}`
  await expectRefusal(machines, setup, /admin@b:2200: the account must be root, or have sudo without a password/, NAMES)
  machines.on('b').run('echo "admin ALL=NOPASSWD: ALL" > /etc/sudoers.d/admin')
  for (const [name, rule] of Object.entries({ a: '22/tcp', b: 'from 10.0.0.1 to any port 2200' }))
    machines.on(name).run(`${INSTALL} ufw && ufw logging off && ufw allow ${rule} && ufw --force enable`)
  for (const name of ['b', 'c']) {
    machines.on(name).run(`echo 0 > /proc/sys/net/ipv4/ip_forward; ${INSTALL} docker.io && systemctl start docker &&
      iptables -I DOCKER-USER -s 192.0.2.1 -j DROP && iptables -S FORWARD | grep 'P FORWARD DROP'`)
  }
  const rules = (): string[] =>
    NAMES.flatMap(name =>
      machines
        .on(name)
        .run('iptables -S')
        .split('\n')
        .map(rule => name + rule)
    )
  const before = rules()
  say((await type(machines, setup)).replace(/hmr_\S+/, '...'))
  match(await type(machines, 'setup root@c --yes'), /b: became a voter.*c: joined as a voter/s)
  await deploy(machines, NAMES)
  await expectThreeVoters(machines)
  const after = rules()
  deepEqual(
    before.filter(rule => !after.includes(rule)),
    []
  )
  equal(runSystem('sh', '-c', 'timeout 3 bash -c ": < /dev/tcp/10.0.0.1/7400"; echo $?'), '124\n', 'closed to others')
  doesNotMatch(machines.on('b').run('journalctl | grep -a -e sudo -e hm._'), SECRET)
  machines.on('c').run('iptables -D FORWARD -i hn+ -j ACCEPT && systemctl restart docker')
  equal(machines.on('c').run('iptables -S FORWARD | grep -c hn+'), '2')
  say(`guests and routes work beside ufw and Docker, and all ${before.length} rules of theirs are kept`)
}
