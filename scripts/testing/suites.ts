/**
 * The two suites. `npm test` takes about seven minutes on two slow cores, with its installs, and `npm run test:long`
 * has every other file. A new scenario is long, and a new test of a package is quick, unless it is listed here. Pure.
 */

import { folderOfPackage } from '../workspaces.ts'
import { usesAgents } from './files.ts'

/** One for each thing that the README promises. */
export const QUICK_SCENARIOS: readonly string[] = [
  'test/applications/update.test.ts', // An application that is updated and rolled back.
  'test/cluster/append-survives-kill.test.ts', // A cluster that loses its leader.
  'test/roles/roles.test.ts', // A team's role.
  'test/pools/pools.test.ts',
  'test/traffic/https-route.test.ts',
  'test/ssh/login.test.ts',
  'test/ssh/usage-budget.test.ts', // Traffic that is billed although its proxy is lost.
  'test/dns/service-name.test.ts'
]

const inPackage = (name: string, files: string): string[] =>
  files
    .trim()
    .split(/\s+/)
    .map(file => `${folderOfPackage(name)}/test/${file}.test.ts`)

/** They need a program that is not among `QUICK_PACKAGES` (scripts/setup/debian.js). */
const WITH_MORE_PROGRAMS: readonly string[] = [
  ...inPackage('cli', 'program/completion'),
  ...inPackage(
    'role-dns',
    `zone/challenges other-servers/dynamic-update other-servers/resolver resolvers
    other-servers/secondary`
  ),
  ...inPackage(
    'role-hypervisor',
    `hypervisor/backups/archives hypervisor/networks/forwarding
    hypervisor/qemu/guest-image hypervisor/images/image-pull hypervisor/images/image-stores hypervisor/images/images
    hypervisor/qemu/machines hypervisor/qemu/migration hypervisor/containers/journald hypervisor/networks/network-site
    hypervisor/networks/tunnel-peers
    hypervisor/qemu/qemu hypervisor/containers/replicas hypervisor/transfer/strangers hypervisor/transfer/transfer
    hypervisor/volumes/volume-copies`
  ),
  ...inPackage('role-nginx', 'proxying/grpc'),
  'scripts/test/closed-files.test.ts',
  'scripts/test/examples/with-postgres.test.ts',
  'scripts/test/runner/workflows.test.ts'
]

/** Sweeps, simulations, random inputs and large inputs, which compute for several seconds. */
const COMPUTING: readonly string[] = [
  ...inPackage('sim', 'simulations determinism swim partial-partitions'),
  ...inPackage(
    'wal',
    `damage/bit-flips-active damage/bit-flips-sealed damage/truncated-file crashes/crash
    model.property crashes/commit-after-truncation throughput crashes/torn-vote`
  ),
  ...inPackage(
    'agent',
    'http/malformed-requests history/search-index roles/consumers/delivery.property roles/consumers/releases.property'
  ),
  ...inPackage('compose', 'syntax.property'),
  ...inPackage('control', 'limits roles/tasks.property exactly-once.property malformed-entries.property'),
  ...inPackage('feed', 'forged-messages.property convergence.property'),
  ...inPackage(
    'kernel',
    'next-deadline.property random-inputs.property log-relay thousand-joins text second-hand-reports'
  ),
  ...inPackage('net', 'fuzz'),
  ...inPackage('raft', 'partitions.property random-inputs.property leader-lease.property'),
  ...inPackage('role-backup', 'crashes'),
  ...inPackage('role-deployer', 'rollout/crashes rollout/shadows'),
  ...inPackage('role-dns', 'queries/answers workers'),
  ...inPackage('role-fleet', 'crashes policy/computed-pool'),
  ...inPackage('swim', 'step.property probe-set.property'),
  ...inPackage('wire', 'fuzz fast-path.property')
]

/** They start many real processes or connections, and wait for their timers. */
const WAITING: readonly string[] = [
  ...inPackage(
    'agent',
    `roles/roles roles/footprint/programs roles/role-sdk roles/requests/writes roles/footprint/cleanup roles/account
    roles/supervision/last-good-settings roles/supervision/process-limits roles/supervision/role-sleep
    processes/processes replication/log-client http/appends/exactly-once roles/consumers/supervision`
  ),
  ...inPackage(
    'net',
    `contract-noise contract-tls connections/admission-gate connections/keepalive
    connections/redundant-connections connections/bulk-connections`
  ),
  ...inPackage('role', 'scaffold'),
  ...inPackage('role-dns', 'name-server'),
  ...inPackage('role-fleet', 'machines/user-data local/machine-namespaces'),
  ...inPackage(
    'role-hypervisor',
    `hypervisor/containers/container-programs hypervisor/containers/container-images
    hypervisor/containers/copy hypervisor/containers/containers placement/disks/kept-disks hypervisor/networks/networks
    hypervisor/guests/node-trouble hypervisor/volumes/volume-moves hypervisor/volumes/volumes
    hypervisor/backups/backup-jobs hypervisor/volumes/protected-volumes hypervisor/standbys/standby-transfers
    hypervisor/standbys/forged-streams hypervisor/guests/rest hypervisor/containers/copy-delete`
  ),
  ...inPackage('role-backup', 'store'),
  'scripts/test/outdated.test.ts',
  ...inPackage(
    'role-nginx',
    `balancing/slow-paths balancing/slow-path-rules balancing/bad-instances
    replay/calibration clusters/clusters balancing/ejection balancing/groups shadow/shadows proxying/websockets
    proxying/logins`
  )
]

export const LONG_IN_PACKAGES: readonly string[] = [...WAITING, ...COMPUTING, ...WITH_MORE_PROGRAMS]

/** Whether a file is too slow for `npm test`. */
export const isLong = (file: string): boolean =>
  usesAgents(file) ? !QUICK_SCENARIOS.includes(file) : LONG_IN_PACKAGES.includes(file)

const scenarios = (names: string): string[] =>
  names
    .trim()
    .split(/\s+/)
    .map(name => `test/${name}.test.ts`)

/** They check how soon something happens, or that a timeout does not fire, so other files must not delay them. */
export const ABOUT_TIMING: readonly string[] = scenarios(`
  cluster/degraded faults/partitions faults/stopped-leader faults/stuck-disk faults/stalled-voter outages/behind
  faults/slow-disks upgrade/previous-release
`)

export const runsAlone = (file: string): boolean => ABOUT_TIMING.includes(file)

/** Files and folders. The upgrade from the previous release also restores a backup and promotes a standby. */
export const ALWAYS_IN_GATE: readonly string[] = [
  'test/gate/',
  'test/security/',
  ...inPackage('sim', 'simulations'),
  ...scenarios(`
    stored/releases upgrade/previous-release limits/stored-json limits/low-space
    faults/failing-sync faults/frozen-disk faults/full-disk faults/full-disk-restart faults/full-disk-roles
    faults/partitions faults/power-cut faults/role-holders faults/stopped-leader faults/stuck-disk faults/wrong-clock
    faults/mixed faults/calendar faults/consumers consumers/changes consumers/each consumers/postgres-changes
  `)
]

export const isAlwaysInGate = (file: string): boolean => ALWAYS_IN_GATE.some(path => file.startsWith(path))

/** A lost write or an open door is a fault even if it shows in one run of a hundred, so these get no second run. */
const SAFETY: readonly RegExp[] = [
  /^test\/(security|faults|recovery|backups|upgrade|stored)\//,
  /^packages\/(core\/(?!net\/)|tools\/sim\/)/,
  /property|crash|survives|exactly-once|unique-keys|[/-]lease|fenc|losses|copied/,
  /permission|access|rights|scope|secret|privacy|forged|strangers|own-headers/
]

export const guardsSafety = (file: string): boolean => SAFETY.some(pattern => pattern.test(file))

/** Why tests may be skipped in CI, which runs as root and installs what they need, but cannot choose its kernel. */
const EXPECTED_SKIPS: readonly string[] = [
  'this machine may use KVM',
  'this machine can run guests with that processor',
  'needs version 1 of control groups',
  'needs a kernel that counts swap'
]

export const isExpectedSkip = (reason: string): boolean => EXPECTED_SKIPS.includes(reason)
