/** The checks of a host: thresholds with tables, and replaced programs with copies of a real one. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, copyFileSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { DataDirectoryCheck } from '../../src/monitoring/host/data-directory.ts'
import { DefaultRouteCheck } from '../../src/monitoring/host/default-route.ts'
import { accessTokenFindings } from '../../src/monitoring/host/expiry.ts'
import { findOutdated, outdatedFindings } from '../../src/monitoring/host/outdated-programs.ts'
import { kernelSupplies, lowSupplies, type Supply, supplyFindings } from '../../src/monitoring/host/supplies.ts'

const GIB = 1024 ** 3
const DAY_MS = 86_400_000

t.test('a disk is low by its share and its size, and recovers only with a margin', async t => {
  const disk = (left: number, total: number): Supply[] => [
    { kind: 'space', name: '/', left: left * GIB, total: total * GIB }
  ]
  for (const [left, total, wasLow, isLow] of [
    [3, 1_000, false, false],
    [1.9, 1_000, false, true],
    [0.09, 0.1, false, false],
    [0.9, 20, false, true],
    [1.2, 20, false, false],
    [1.2, 20, true, true],
    [1.6, 20, true, false],
    [0, 0, false, false]
  ] as const)
    t.equal(lowSupplies(disk(left, total), wasLow ? disk(0, total) : []).length, Number(isLow), `${left}/${total}`)
})

t.test('a low disk recovers with as much free space as its remedy names', async t => {
  const low: Supply[] = [{ kind: 'space', name: '/', left: 0, total: 19.9 * GIB }]
  const namedMiB = Number(/until (\d+) MiB are free/.exec(supplyFindings('a', low)[0]?.remedy ?? '')?.[1])
  const isLowWith = (mib: number) =>
    lowSupplies(
      low.map(one => ({ ...one, left: mib * 2 ** 20 })),
      low
    ).length > 0
  t.strictSame([isLowWith(namedMiB - 1), isLowWith(namedMiB)], [true, false])
})

t.test('each table of the kernel can be low, and one that cannot be read is not', async t => {
  const files: Record<string, string> = {
    '/proc/meminfo': 'MemTotal:  2000000 kB\nMemFree:  1 kB\nMemAvailable:  50000 kB\nSwapFree:  0 kB\n',
    '/proc/loadavg': '0.1 0.1 0.1 2/32000 77\n',
    '/proc/sys/kernel/pid_max': '32768\n',
    '/proc/sys/kernel/threads-max': '33000\n',
    '/proc/self/cgroup': '0::/agent\n',
    '/sys/fs/cgroup//agent/pids.current': '95\n',
    '/sys/fs/cgroup//agent/pids.max': '100\n',
    '/proc/sys/fs/file-nr': '9500\t0\t10000\n',
    '/proc/sys/fs/file-max': '10000\n',
    '/proc/sys/net/netfilter/nf_conntrack_count': '65000\n',
    '/proc/sys/net/netfilter/nf_conntrack_max': '65536\n'
  }
  const low = lowSupplies(
    kernelSupplies(path => files[path] ?? ''),
    []
  )
  t.strictSame(
    low.map(({ left }) => left),
    [51_200_000, 768, 1_000, 5, 500, 536]
  )
  t.strictSame(
    lowSupplies(
      kernelSupplies(() => ''),
      []
    ),
    []
  )
})

t.test('a default route is missed only after it was seen, and an unreadable table changes nothing', async t => {
  const through = (device: string): string => `${device} 00000000 FE00000A 0003 0 0 0 00000000 0 0 0`
  const subnet = 'eth0 0000000A 00000000 0001 0 0 0 00FFFFFF 0 0 0'
  const check = new DefaultRouteCheck()
  for (const [table, expected] of [
    [subnet, []],
    [through('eth0'), []],
    [null, []],
    [subnet, ['eth0']],
    [null, ['eth0']],
    [through('eth1'), []],
    [through('*'), ['eth1']]
  ] as const)
    t.strictSame(
      check.findings('a', table).map(({ cause }) => /through (\w+)/.exec(cause)?.[1]),
      expected
    )
})

t.test('a token warns near its end, unless it was made to be short-lived', async t => {
  for (const [days, today, usedDay, expected] of [
    [90, 75, 75, []],
    [90, 77, 75, ['warning']],
    [90, 77, 1, ['info']],
    [90, 96, 89, ['warning']],
    [90, 98, 89, []],
    [7, 6.9, 6, []],
    [12, 1, 1, []],
    [12, 10, 9, ['warning']]
  ] as const) {
    const usedOn = new Date(usedDay * DAY_MS).toISOString().slice(0, 10)
    const definition = { hash: 'a'.repeat(64), permission: 'admin', owner: '', expiresAt: days * DAY_MS, usedOn }
    const found = accessTokenFindings({ name: 'ci', createdAt: 0, definition } as never, today * DAY_MS)
    t.strictSame(
      found.map(({ severity }) => severity),
      expected,
      `day ${today} of ${days}`
    )
  }
})

t.test('a data directory fails when it loses a file, or another takes its place', async t => {
  const path = join(t.testdir({ data: { 'agent.json': '', 'identity.key': '', wal: {} } }), 'data')
  const check = new DataDirectoryCheck(path)
  const faults = async () => (await check.findings('a')).map(({ cause }) => cause.split(path)[1])
  t.strictSame(await faults(), [])
  rmSync(join(path, 'wal'), { recursive: true })
  t.strictSame(await faults(), ['/wal is gone'])
  renameSync(path, `${path}.old`)
  mkdirSync(path)
  t.strictSame(await faults(), [' was replaced or unmounted'])
})

t.test('a replaced program gets the remedy of its owner, and that of a stranger none', async t => {
  const root = t.testdir({ roles: { hypervisor: { guest: {} } } })
  const home = join(root, 'roles/hypervisor')
  const names = { roles: new Map([['hypervisor', {}]]), resources: new Map([['R1', { name: 'web-1' }]]) } as never
  const commands = async () =>
    outdatedFindings('a', await findOutdated(root, names)).map(({ remedy }) => /hivemind ([^)]+)/.exec(remedy)?.[1])
  for (const [name, cwd, env, expected] of [
    ['server', '/', { HIVEMIND_PROCESS_HOME: join(root, 'processes/R1') }, ['process restart web-1']],
    ['node', home, { HIVEMIND_ROLE: 'hypervisor' }, ['role restart hypervisor --on a']],
    ['qemu-system', join(home, 'guest'), {}, ['vm reboot db']],
    ['dnsmasq', '/', { HOME: home }, ['node drain a']],
    ['stranger', '/', {}, []]
  ] as const) {
    const program = join(root, name)
    copyFileSync('/bin/sh', program)
    const child = spawn(program, ['-c', 'echo; read line', '-name', 'guest=db', '-S'], { cwd, env })
    await once(child.stdout, 'data')
    t.strictSame(await commands(), [])
    rmSync(program)
    copyFileSync('/bin/sh', program)
    t.strictSame(await commands(), expected, name)
    child.stdin.end()
    await once(child, 'exit')
  }
})

const skip = process.getuid?.() !== 0 && 'needs root'

t.test('the home of a role counts only for the account of that role', { skip }, async t => {
  const root = mkdtempSync(join(tmpdir(), 'hivemind-host-'))
  const uid = 54_321
  t.teardown(() => rmSync(root, { recursive: true }))
  chmodSync(root, 0o755)
  const program = join(root, 'server')
  copyFileSync('/bin/sh', program)
  const child = spawn(program, ['-c', 'echo; read line'], { uid, cwd: '/', env: { HOME: join(root, 'roles/web') } })
  t.teardown(() => {
    child.stdin.end()
  })
  await once(child.stdout, 'data')
  rmSync(program)
  copyFileSync('/bin/sh', program)
  const count = async () => (await findOutdated(root, { roles: new Map([['web', {}]]) } as never)).length
  t.equal(await count(), 0)
  for (const [role, expected] of [
    ['other', 0],
    ['web', 1]
  ] as const) {
    mkdirSync(join(root, 'roles', role), { recursive: true })
    chownSync(join(root, 'roles', role), uid, uid)
    t.equal(await count(), expected, role)
  }
})
