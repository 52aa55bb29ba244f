/** New machines get a token of their own, and nothing in the state of the cluster becomes a command of their shell. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { config } from '../src/config.ts'
import type { FleetContext } from '../src/machines/provisioner.ts'
import { fillIn, userDataOf } from '../src/machines/user-data.ts'
import type { MachineRow } from '../src/pool.ts'

const PACKAGE = { url: 'https://example.org/hivemind_0.1.1_amd64.deb', sha256: 'a'.repeat(64) }

const SERVED = ['http://10.0.0.1:7455/', 'http://[2001:db8::1]:7455/'].flatMap(url =>
  [`${url}${'a'.repeat(64)}`, `${url}${'b'.repeat(64)}`])

function contextOf (secret: string | null, settings: object = { package: PACKAGE }, added: string | null = null) {
  const created: unknown[] = []
  const context = {
    cluster: { id: 'C1', name: 'prod' }, config: config.parse(settings),
    view: { pools: [{ name: 'px', ports: ['2222', '53/udp', '8000-8099'] }], packages: SERVED, packageHash: added },
    async secret () {
      if (secret !== null) return secret
      throw Object.assign(new Error('there is none'), { code: 'HIVE_SECRET_UNKNOWN' })
    },
    membership: {
      async createToken (options: unknown) {
        created.push(options)
        return { token: 'hmj_abc-_', peers: ['10.0.0.1:7400', '[2001:db8::1]:7400'], expiresAt: 0 }
      }
    }
  } as unknown as FleetContext
  return { context, created }
}

const machineOf = (provider: MachineRow['provider'] = 'hetzner') =>
  ({ name: 'px-1', pool: 'px', provider, row: { changedIndex: 7 } }) as unknown as MachineRow

t.test('the default script is valid, installs the package and joins', async t => {
  const { context, created } = contextOf(null)
  const script = await userDataOf(machineOf(), context)
  execFileSync('sh', ['-n'], { input: script })
  t.match(script, 'for url in https://example.org/hivemind_0.1.1_amd64.deb; do')
  t.match(script, "hivemind join 10.0.0.1:7400 [2001:db8::1]:7400 --name 'px-1' --token-file token")
  t.match(script, /^echo 'hmj_abc-_' > token$/m)
  t.notMatch(script, '{{')
  t.match(created, [{ ttlMs: 900_000, cause: 7, tags: { pool: 'px' } }])
  await t.rejects(userDataOf(machineOf(), contextOf(null, {}).context), /hivemind package add FILE/)
})

/** Programs of a new machine. It has no curl, and apt is locked for the first $LOCKED calls. */
const PROGRAMS = {
  'apt-get': `echo "apt-get $*" >> "$HOME/calls"
    [ "$(grep -c apt-get "$HOME/calls")" -gt "$LOCKED" ] || exit 100
    case "$*" in *curl*) cp "$HOME/uninstalled-curl" "$HOME/curl";; esac`,
  'uninstalled-curl': 'printf package > hivemind.deb',
  'ufw': 'echo "ufw $*" >> "$HOME/calls"',
  'hivemind': 'echo "hivemind $1" >> "$HOME/calls"',
  'sleep': ''
}

/** Run the default script with only those programs and some harmless ones. @returns what it has called */
async function boot (t: Test, locked: number): Promise<readonly string[]> {
  const home = t.testdir()
  for (const [name, text] of Object.entries(PROGRAMS))
    writeFileSync(join(home, name), `#!/bin/sh\n${text}`, { mode: 0o755 })
  for (const name of ['mktemp', 'seq', 'sha256sum', 'rm', 'cp', 'grep'])
    symlinkSync(`/usr/bin/${name}`, join(home, name))
  const sha256 = createHash('sha256').update('package').digest('hex')
  const input = await userDataOf(machineOf(), contextOf(null, { package: { ...PACKAGE, sha256 } }).context)
  const env = { PATH: home, HOME: home, TMPDIR: home, LOCKED: String(locked) }
  execFileSync('/bin/sh', { input, stdio: 'pipe', env })
  return readFileSync(join(home, 'calls'), 'utf8').trim().split('\n')
}

t.test('the default script outlasts a busy apt, installs curl, and opens the ports before it joins', async t => {
  t.same((await boot(t, 6)).slice(6), [
    'apt-get -o DPkg::Lock::Timeout=60 install --yes curl ca-certificates',
    'apt-get -o DPkg::Lock::Timeout=60 install --yes ./hivemind.deb',
    'ufw allow 7400/tcp', 'ufw allow 2222/tcp', 'ufw allow 53/udp', 'ufw allow 8000:8099/tcp', 'hivemind join'
  ])
})

t.test('the default script names the step that it gives up', async t => {
  await t.rejects(boot(t, 1_000), /this step of the first boot has failed: apt_install curl/)
})

t.test('a token lasts as long as the pool lets a machine boot', async t => {
  const { context, created } = contextOf(null)
  Object.assign(context.view, { pools: [{ name: 'px', bootSeconds: 2_400 }] })
  await userDataOf(machineOf(), context)
  t.match(created, [{ ttlMs: 2_400_000 }])
})

t.test('without a URL, a machine asks the nodes that serve the package', async t => {
  const script = await userDataOf(machineOf(), contextOf(null, { package: { sha256: 'b'.repeat(64) } }).context)
  t.match(script, `for url in ${SERVED[1]} ${SERVED[3]}; do`)
  t.equal(await userDataOf(machineOf(), contextOf(null, {}, 'b'.repeat(64)).context), script, 'one that was added')
  const none = contextOf(null, { package: { sha256: 'c'.repeat(64) } })
  await t.rejects(userDataOf(machineOf(), none.context), /role package-server/)
})

t.test('a text of the team may use the same values, and creates no token without using it', async t => {
  const { context, created } = contextOf('#cloud-config\nhostname: {{name}}.{{cluster}} {{ v1.region }} {{other}}')
  t.equal(await userDataOf(machineOf(), context), '#cloud-config\nhostname: px-1.prod {{ v1.region }} {{other}}')
  t.same(created, [])
})

t.test('the provider local gets no script that is meant for a new machine', async t => {
  const { context } = contextOf('#!/bin/sh\nrm -rf /var/lib/app\nhivemind join {{peers}} --token {{token}}')
  t.equal(await userDataOf(machineOf('local'), context),
    'hivemind join 10.0.0.1:7400 [2001:db8::1]:7400 --token hmj_abc-_')
})

t.test('a value that a shell could read as more than a word is refused', async t => {
  for (const name of ["a'b", 'a"b', 'a\nb', 'a$(b)', 'a`b`', 'a;b', 'a\\b', 'a{b', 'a<b'])
    t.throws(() => fillIn("x '{{name}}'", { name }), /^the user data cannot contain the name/, name)
  t.notOk(config.safeParse({ package: { ...PACKAGE, url: "https://example.org/'; reboot '" } }).success)
})
