/** New machines get a token of their own, and nothing in the state of the cluster becomes a command of their shell. */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { config } from '../../src/config.ts'
import { fillIn, userDataOf } from '../../src/machines/user-data.ts'
import type { MachineRow } from '../../src/pool.ts'
import type { FleetContext } from '../../src/view.ts'

const PACKAGE = { url: 'https://example.org/hivemind_0.1.1_amd64.deb', sha256: 'a'.repeat(64) }

const SERVED = ['http://10.0.0.1:7455/', 'http://[2001:db8::1]:7455/'].flatMap(url => [
  `${url}${'a'.repeat(64)}`,
  `${url}${'b'.repeat(64)}`
])

function contextOf(secret: string | null, settings: object = { package: PACKAGE }, added: string | null = null) {
  const created: unknown[] = []
  const context = {
    cluster: { id: 'C1', name: 'prod' },
    config: config.parse(settings),
    view: { pools: [{ name: 'px', ports: ['2222', '53/udp', '8000-8099'] }], packages: SERVED, packageHash: added },
    async secret() {
      if (secret !== null) return secret
      throw Object.assign(new Error('there is none'), { code: 'HIVE_SECRET_UNKNOWN' })
    },
    log() {},
    membership: {
      needsOf: async () => ({
        packages: ['nginx', 'systemd-', 'a;b'],
        problems: [],
        ports: [
          { port: 80, protocol: 'tcp' },
          { port: 53, protocol: 'udp' }
        ]
      }),
      async createToken(options: unknown) {
        created.push(options)
        return { token: 'hmj_abc-_', peers: ['10.0.0.1:7400', '[2001:db8::1]:7400'], expiresAt: 0 }
      }
    }
  } as unknown as FleetContext
  return { context, created }
}

const machineOf = (provider: MachineRow['provider'] = 'hetzner') =>
  ({ name: 'px-1', pool: 'px', provider, row: { changedIndex: 7 } }) as unknown as MachineRow

const scriptOf = async (machine: MachineRow, context: FleetContext): Promise<string> =>
  (await userDataOf(machine, context, 'the-key')).userData

t.test('the default script is valid, installs the package and joins', async t => {
  const { context, created } = contextOf(null)
  const script = await scriptOf(machineOf(), context)
  execFileSync('sh', ['-n'], { input: script })
  t.match(script, 'for url in https://example.org/hivemind_0.1.1_amd64.deb; do')
  t.match(script, "join_cluster 10.0.0.1:7400 [2001:db8::1]:7400 --name 'px-1' --token-file token")
  t.match(script, /^echo 'hmj_abc-_' > token$/m)
  t.notMatch(script, '{{')
  t.match(created, [{ ttlMs: 900_000, cause: 7, tags: { pool: 'px' } }])
  await t.rejects(scriptOf(machineOf(), contextOf(null, {}).context), /hivemind package add FILE/)
})

/** Programs of a new machine. It has no curl, and apt is locked for the first $LOCKED calls. */
const PROGRAMS = {
  'apt-get': `echo "apt-get $*" >> "$HOME/calls"
    [ "$(grep -c apt-get "$HOME/calls")" -gt "$LOCKED" ] ||
      { printf 'Reading\\rE: Could not get lock\\n\\n'; exit 100; }
    case "$*" in *"$UNKNOWN") echo 'E: Unable to locate package'; exit 100;; esac
    case "$*" in *curl*) cp "$HOME/uninstalled-curl" "$HOME/curl";; *nginx) cp "$HOME/ufw" "$HOME/nginx";; esac`,
  'uninstalled-curl': `case "$*" in *'Bearer the-key'*) python3;; *) printf package > hivemind.deb;; esac`,
  python3: 'echo "$(cat)" >> "$HOME/reports"',
  chage: 'case $1 in --list) echo "password must be changed";; *) echo "chage $2" >> "$HOME/calls";; esac',
  dpkg: 'case $1 in --field) echo amd64;; --print-architecture) echo "$PROCESSOR";; esac',
  date: 'echo today',
  ip: '[ -e "$HOME/up" ] && echo "$5 dev eth1 src 10.0.0.9 uid 0" || echo "$5 src 203.0.113.9"; : > "$HOME/up"',
  systemctl: 'echo "systemctl $*" >> "$HOME/calls"',
  ufw: 'echo "ufw $*" >> "$HOME/calls"',
  // It joins when its wait has been reported.
  hivemind: `echo "hivemind $*" >> "$HOME/calls"; echo waits
    [ "$PAUSE" = 3 ] || until grep -qs 'takes long: waits' "$HOME/reports"; do /bin/sleep 0.05; done`,
  sleep: '[ "$1" = 5 ] || exec /bin/sleep "$PAUSE"'
}

interface Boot {
  readonly locked?: number
  readonly network?: string
  readonly processor?: string
  readonly isSlow?: boolean
  /** A package that apt does not have. */
  readonly unknown?: string
}

/** Run the default script with only those programs and some harmless ones. */
async function boot(t: Test, { locked = 0, network, processor = 'amd64', isSlow = false, unknown = 'none' }: Boot) {
  const home = t.testdir({ calls: '', reports: '' })
  for (const [name, text] of Object.entries(PROGRAMS))
    writeFileSync(join(home, name), `#!/bin/sh\n${text}`, { mode: 0o755 })
  for (const name of ['mktemp', 'seq', 'sha256sum', 'rm', 'cp', 'grep', 'cat', 'head', 'tail', 'tr', 'sed', 'sync'])
    symlinkSync(`/usr/bin/${name}`, join(home, name))
  const sha256 = createHash('sha256').update('package').digest('hex')
  const { context } = contextOf(null, { package: { ...PACKAGE, sha256 } })
  Object.assign(context.view.pools[0] ?? {}, { network })
  const env = {
    PATH: home,
    HOME: home,
    TMPDIR: home,
    LOCKED: String(locked),
    UNKNOWN: unknown,
    PAUSE: isSlow ? '0.05' : '3',
    PROCESSOR: processor
  }
  const { status } = spawnSync('/bin/sh', { input: await scriptOf(machineOf(), context), env })
  const read = (name: string): readonly string[] => readFileSync(join(home, name), 'utf8').trim().split('\n')
  return { status, calls: read('calls'), reports: read('reports') }
}

const JOIN = 'hivemind join 10.0.0.1:7400 [2001:db8::1]:7400 --name px-1 --token-file token --wait 10m'

t.test('the default script outlasts a busy apt, and prepares the machine for its roles before it joins', async t => {
  const { status, calls, reports } = await boot(t, { locked: 4 })
  const install = 'apt-get -o DPkg::Lock::Timeout=60 install --yes --no-remove'
  t.same(
    [status, calls[0], ...calls.slice(5)],
    [
      0,
      'chage today',
      `${install} curl ca-certificates`,
      `${install} --no-install-recommends --no-upgrade nginx`,
      'systemctl disable --now nginx',
      `${install} ./hivemind.deb`,
      'ufw allow 7400/tcp',
      'ufw allow 80/tcp',
      'ufw allow 53/udp',
      'ufw allow 2222/tcp',
      'ufw allow 8000:8099/tcp',
      'ufw allow in on hn+',
      'ufw route allow in on hn+',
      'ufw route allow out on hn+',
      JOIN,
      'chage 0'
    ]
  )
  t.same(
    reports.filter(line => !line.includes('takes long')),
    [
      ...[1, 2].map(attempt => `install curl: attempt ${attempt} of 120 has failed: E: Could not get lock`),
      'install curl: done'
    ]
  )
})

t.test('the default script reports the step that it gives up', async t => {
  const { status, reports } = await boot(t, { locked: 1_000 })
  t.equal(status, 1)
  t.ok(reports.includes('install curl: attempt 120 of 120 has failed: E: Could not get lock'))
})

t.test('a machine with another processor than that of the package says so, and gives up', async t => {
  const { status, reports } = await boot(t, { processor: 'arm64' })
  t.strictSame(
    [status, reports.at(-1)],
    [1, 'check the processor: attempt 1 of 1 has failed: this machine is arm64, but the package is for amd64']
  )
})

t.test('a machine joins although a package of its roles cannot be installed', async t => {
  const { status, calls, reports } = await boot(t, { unknown: 'nginx' })
  t.same([status, calls.includes(JOIN)], [0, true])
  t.ok(reports.includes('install the packages of the roles: attempt 30 of 30 has failed: E: Unable to locate package'))
})

t.test('the default script reports a step that takes long while it runs', async t => {
  t.ok((await boot(t, { isSlow: true })).reports.includes('join the cluster: takes long: waits'))
})

t.test('a machine with a private network waits for its address there, and announces that', async t => {
  const { calls, reports } = await boot(t, { network: '73' })
  t.ok(calls.includes(`${JOIN} --listen 10.0.0.9:7400`))
  t.ok(reports.includes('find the private address: attempt 1 of 120 has failed: no private network leads to 10.0.0.1'))
})

t.test('a token lasts as long as the pool lets a machine boot', async t => {
  const { context, created } = contextOf(null)
  Object.assign(context.view, { pools: [{ name: 'px', bootSeconds: 2_400 }] })
  await scriptOf(machineOf(), context)
  t.match(created, [{ ttlMs: 2_400_000 }])
})

t.test('without a URL, a machine asks the nodes that serve the package', async t => {
  const script = await scriptOf(machineOf(), contextOf(null, { package: { sha256: 'b'.repeat(64) } }).context)
  t.match(script, `for url in ${SERVED[1]} ${SERVED[3]}; do`)
  t.equal(await scriptOf(machineOf(), contextOf(null, {}, 'b'.repeat(64)).context), script, 'one that was added')
  const none = contextOf(null, { package: { sha256: 'c'.repeat(64) } })
  await t.rejects(scriptOf(machineOf(), none.context), /package-server role/)
})

t.test('custom user data gets the same values, and a token only if it uses one', async t => {
  const { context, created } = contextOf('#cloud-config\nhostname: {{name}}.{{cluster}} {{ v1.region }} {{other}}')
  t.equal(await scriptOf(machineOf(), context), '#cloud-config\nhostname: px-1.prod {{ v1.region }} {{other}}')
  t.same(created, [])
})

t.test('the provider local gets no script that is meant for a new machine', async t => {
  const { context } = contextOf('#!/bin/sh\nrm -rf /var/lib/app\nhivemind join {{peers}} --token {{token}}')
  t.equal(
    await scriptOf(machineOf('local'), context),
    'hivemind join 10.0.0.1:7400 [2001:db8::1]:7400 --token hmj_abc-_'
  )
})

t.test('a value that a shell could read as more than a word is refused', async t => {
  for (const name of ["a'b", 'a"b', 'a\nb', 'a$(b)', 'a`b`', 'a;b', 'a\\b', 'a{b', 'a<b'])
    t.throws(() => fillIn("x '{{name}}'", { name }), /^the user data cannot contain the name/, name)
  t.notOk(config.safeParse({ package: { ...PACKAGE, url: "https://example.org/'; reboot '" } }).success)
})
