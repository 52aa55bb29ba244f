/**
 * Goal: a container gets nothing of its node, however its programs start, whatever links its files have, and whatever
 * a power cut has left. Method: one real agent with runc, and marker files.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import { spawn, spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { commandLineOf, processIds, sendSignal, statOf } from '@hivemind/system'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { enterOwnNetwork, expectOk, run, runSystem, until } from '../rig/index.ts'
import { applyFile, appSite, appStatus, appsUnavailable, containersOf } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

/** Prints the rights of all threads that it sees, each different line once. */
const RIGHTS = 'grep -shE "^(CapPrm|CapBnd|Seccomp):" /proc/[0-9]*/task/*/status | sort -u'
const DOCKER_RIGHTS = 'CapBnd:\t00000000a80425fb\nCapPrm:\t00000000a80425fb\nSeccomp:\t2\n'

const COMPOSE = `name: box
x-base: &base
  image: tools
  mem_limit: 64M
  storage_opt: { size: 64M }
  volumes: ["${site.path('seen')}:/seen"]
services:
  job: { <<: *base, command: sh -c 'rights > /seen/job' }
  main:
    <<: *base
    command: sh -c 'rights > /seen/start; echo >> /seen/starts; exec sleep 1000'
    depends_on: { job: { condition: service_completed_successfully } }
  checked:
    <<: *base
    command: sleep 1000
    healthcheck: { test: rights >> /seen/checks, interval: 1s }
  plain: { <<: *base, command: sleep 1000, user: "1000", read_only: true, cap_drop: [ALL] }
`

const seen = (name: string): string => readFileSync(site.path(`seen/${name}`), 'utf8')

async function inService(verb: 'exec' | 'run', service: string, ...command: readonly string[]): Promise<string> {
  const options = ['--data-dir', site.living.dataDir, '--timeout', '60s']
  return expectOk(await run(['app', verb, ...options, 'box', service, '--', ...command])).stdout
}

t.before(async () => {
  for (const name of ['seen', 'project', 'of-the-node']) mkdirSync(site.path(name))
  site.write('of-the-node/ptmx', 'marker')
  writeFileSync(
    site.path('tools.tar'),
    dockerArchive({}, [
      [
        { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
        ...['sh', 'sleep', 'grep', 'sort', 'cat'].map(name => ({
          type: 'link' as const,
          name: `bin/${name}`,
          text: 'busybox'
        })),
        { type: 'file', name: 'bin/rights', text: `#!/bin/sh\n${RIGHTS}\n` },
        { type: 'link', name: 'top', text: '/' },
        // An empty volume at /data gets these links.
        { type: 'link', name: 'data/up', text: '/' },
        { type: 'link', name: 'data/dev', text: site.path('of-the-node') }
      ]
    ])
  )
  await site.init('a')
  await site.run('role enable hypervisor --config {"reservedMiB":0}')
  await until('the hypervisor', async () => (await site.run('vm nodes')).includes('ready'))
  await site.run('image import tools', site.path('tools.tar'))
  const { sha256 } = (await site.json('image show tools')).item
  site.write('project/compose.yaml', COMPOSE.replace('image: tools', `image: "tools@sha256:${sha256}"`))
  expectOk(await applyFile(site, site.path('project/compose.yaml'), ['--yes']))
})

t.test('no program sees a thread with more rights than its container', async t => {
  await until('the start', async () => seen('starts') === '\n')
  t.equal(seen('start'), DOCKER_RIGHTS, 'start')
  t.equal(seen('job'), DOCKER_RIGHTS, 'job')
  t.equal(await inService('exec', 'main', 'rights'), DOCKER_RIGHTS, 'exec')
  t.equal(await inService('run', 'main', 'rights'), DOCKER_RIGHTS, 'run')
  t.equal(await inService('run', 'plain', 'rights'), DOCKER_RIGHTS.replaceAll('a80425fb', '00000000'), 'run as a user')
  // runc starts the first check, and a shell in the container starts later ones.
  const checks = DOCKER_RIGHTS.repeat(4)
  await until('four checks', async () => seen('checks').length >= checks.length)
  t.equal(seen('checks').slice(0, checks.length), checks, 'health checks')
})

t.test('a limit of memory also limits swap', async t => {
  const script = 'cd /sys/fs/cgroup; grep -s . memory.swap.max memory/memory.memsw.limit_in_bytes; true'
  const found = await inService('exec', 'main', 'sh', '-c', script)
  if (found === '') t.pass('', { skip: 'needs a kernel that counts swap' })
  else t.match(found, /(swap\.max:67108864|memsw\.limit_in_bytes:134217728)\n$/)
})

t.test('the resolver reads the names of guests, and other accounts of the node do not', async t => {
  t.match(await inService('exec', 'main', 'busybox', 'ping', '-c', '1', 'checked'), /1 packets received/)
  const [file = ''] = runSystem(...site.network.prefix('a'), 'sh', '-c', 'ip netns pids "$(ip netns identify)"')
    .split('\n')
    .flatMap(pid => commandLineOf(Number(pid)))
    .flatMap(word => /^--addn-hosts=(.*)/.exec(word)?.[1] ?? [])
  const readAs = (id: number): number | null => spawnSync('cat', [file], { uid: id, gid: id }).status
  t.strictSame([0, 1_000, 65_534].map(readAs), [0, 1, 1])
})

for (const [name, destination] of [
  ['image', '/top'],
  ['volume', '/data/up']
] as const) {
  t.test(`a link of the ${name} does not make a mount the root`, async t => {
    const file = site.path(`project/${name}.yaml`)
    writeFileSync(
      file,
      `name: ${name}
services:
  web: { image: tools, command: sleep 1000, network_mode: none, volumes: ["files:/data", "files:${destination}"] }
volumes: { files: { x-hivemind: { size: 64M } } }\n`
    )
    await site.run('apply -f', file, '--yes', '--detach')
    const [reason] = await until('the failure', async () =>
      /(nothing can be mounted|runc did not)[^;"]*/.exec(JSON.stringify(await appStatus(site, name)))
    )
    t.equal(reason, `nothing can be mounted at ${destination}, which leads to the root directory`)
    t.strictSame(readdirSync(site.path('of-the-node')), ['ptmx'])
    t.equal(readFileSync(site.path('of-the-node/ptmx'), 'utf8'), 'marker')
  })
}

/** Ends the agent and the container of `main` without a trace of its end, and waits until that has started again. */
async function cutPower(changeFiles: (record: string, state: string) => void): Promise<void> {
  const starts = seen('starts')
  const roles = processIds().filter(pid => statOf(pid)?.parent === site.living.pid)
  await site.a.kill()
  await until('the end of the roles', async () => roles.every(pid => statOf(pid) === null))
  const bundle = containersOf(site).find(one => readFileSync(join(one, 'config.json')).includes('/seen/starts')) ?? ''
  const pids = ['conmon.pid', 'pid'].map(name => Number(readFileSync(join(bundle, name), 'utf8')))
  for (const pid of pids) sendSignal(pid, 'SIGKILL')
  await until('the end of the container', async () => pids.every(pid => statOf(pid) === null))
  changeFiles(join(bundle, 'run.json'), join(bundle, 'runc/guest/state.json'))
  await site.a.start()
  await until('the next start', async () => seen('starts') === `${starts}\n`)
}

const changeJson = (file: string, change: object): void =>
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...change }))

t.test('a replica starts again although a power cut has emptied the state of runc', async t => {
  await t.resolves(cutPower((_, state) => writeFileSync(state, '')))
})

t.test('a process with the pid and start time of a container of the last boot is left alone', async t => {
  const other = spawn('sleep', ['1000'])
  t.teardown(() => other.kill())
  const { pid = 0 } = other
  const ticks = statOf(pid)?.start
  await cutPower((record, state) => {
    changeJson(record, { pid, ticks, boot: 'earlier' })
    const text = readFileSync(state, 'utf8')
    writeFileSync(state, text.replace(/(?<="init_process_pid":)\d+/, `${pid}`).replace(/(?<=_start":)\d+/, `${ticks}`))
  })
  t.equal(statOf(pid)?.start, ticks)
})
