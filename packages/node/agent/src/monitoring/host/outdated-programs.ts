/**
 * Finds the processes of this node that still run a program or library which a package has replaced.
 *
 * Daemons leave their parents and outlive the agent. So a process counts as ours if its home or its working directory
 * is that of a role or of a managed process. Anybody can claim such a home, so it must also run under the account that
 * owns the directory, or under the agent's.
 */
import { readdir, readlink, realpath, stat } from 'node:fs/promises'
import { basename, join, relative } from 'node:path'
import type { Control } from '@hivemind/control'
import {
  identityOf,
  isAlive,
  type ProcessIdentity,
  processIds,
  readProcessFile,
  replacedFilesIn,
  statOf
} from '@hivemind/system'
import { HOME_VARIABLE } from '../../processes/saved-state.ts'
import type { Finding } from '../finding.ts'
import type { Outdated, Owner } from '../problem-types/host.ts'
import { finding } from '../problem-types/index.ts'

/** A search reads all of `/proc`, so it is rare unless this file shows that packages have changed. */
const PACKAGE_DATABASE = '/var/lib/dpkg/status'
const SEARCH_MS = 600_000
/** Time for the package manager to finish, and for roles that renew their programs by themselves. */
const SETTLE_MS = 25_000

type Names = Pick<Control, 'resources' | 'roles'>

export function outdatedFindings(node: string, all: readonly Outdated[]): readonly Finding[] {
  // Roles restart with their agent.
  const outdated = all.some(({ kind }) => kind === 'agent') ? all.filter(({ kind }) => kind !== 'role') : all
  return outdated.length === 0 ? [] : [finding('programs-outdated', `node/${node}`, { node, outdated })]
}

export class ProgramCheck {
  readonly #dataDirectory: string
  #found: ReadonlyArray<Outdated & ProcessIdentity> = []
  #packagesChangedAt: number | null = null
  #dueMs = 0

  constructor(dataDirectory: string) {
    this.#dataDirectory = dataDirectory
  }

  async findings(node: string, names: Names): Promise<readonly Finding[]> {
    const changedAt = await stat(PACKAGE_DATABASE).then(
      ({ mtimeMs }) => mtimeMs,
      () => 0
    )
    if (changedAt !== (this.#packagesChangedAt ?? changedAt)) this.#dueMs = performance.now() + SETTLE_MS
    this.#packagesChangedAt = changedAt
    if (performance.now() >= this.#dueMs) {
      this.#found = await findOutdated(this.#dataDirectory, names)
      this.#dueMs = performance.now() + SEARCH_MS
    }
    this.#found = this.#found.filter(isAlive)
    return outdatedFindings(node, this.#found)
  }
}

/** Empty if the process has ended, or belongs to another account. */
const linkOf = (pid: number, name: string): Promise<string> => readlink(`/proc/${pid}/${name}`).catch(() => '')

const fileOwner = (path: string): Promise<number | null> =>
  stat(path).then(
    ({ uid }) => uid,
    () => null
  )

/** The real uid, which starting a setuid program does not change. NaN if the process has ended. */
const uidOf = async (pid: number): Promise<number> =>
  Number(/^Uid:\s+(\d+)/m.exec(await readProcessFile(pid, 'status'))?.[1])

/** Some runtimes unpack a library, load it and delete it. A package leaves a new file, or one with a new version. */
async function updatedFilesOf(pid: number): Promise<string[]> {
  const files: string[] = []
  for (const path of replacedFilesIn(await readProcessFile(pid, 'maps')))
    if (/^\/(usr|lib|opt)/.test(path) || (await fileOwner(path)) !== null) files.push(path)
  return files
}

/** The uid of each role and managed process of this node, by its ID. The agent gives each its working directory. */
async function readAccounts(dataDirectory: string): Promise<ReadonlyMap<string, number | null>> {
  const accounts = new Map<string, number | null>()
  for (const [folder, work] of [
    ['processes', 'work'],
    ['roles', '']
  ] as const) {
    for (const id of await readdir(join(dataDirectory, folder)).catch(() => []))
      accounts.set(id, await fileOwner(join(dataDirectory, folder, id, work)))
  }
  return accounts
}

export async function findOutdated(dataDirectory: string, names: Names): Promise<Array<Outdated & ProcessIdentity>> {
  const roots = [dataDirectory, await realpath(dataDirectory).catch(() => dataDirectory)]
  const namespace = await linkOf(process.pid, 'ns/pid')
  const accounts = await readAccounts(dataDirectory)
  const agentUid = process.getuid?.()
  const uids = new Set(accounts.values())
  const found: Array<Outdated & ProcessIdentity> = []
  for (const pid of processIds()) {
    const uid = await uidOf(pid)
    if (uid !== agentUid && !uids.has(uid)) continue
    if ((await linkOf(pid, 'ns/pid')) !== namespace) continue // A container runs the files of its image.
    const owner = await ownerOf(pid, roots, names, id => uid === agentUid || uid === accounts.get(id))
    if (owner === null) continue
    const identity = identityOf(pid)
    const files = await updatedFilesOf(pid)
    if (identity !== null && files.length > 0) found.push({ ...owner, ...identity, files })
  }
  return found
}

/** @returns null for a process that is not ours */
async function ownerOf(
  pid: number,
  roots: readonly string[],
  { resources, roles }: Names,
  mayBelongTo: (id: string) => boolean
): Promise<Owner | null> {
  if (pid === process.pid) return { kind: 'agent', name: 'the agent' }
  const program = basename(await linkOf(pid, 'exe'), ' (deleted)')
  if (program === '') return null
  const variables = (await readProcessFile(pid, 'environ')).split('\0')
  const variable = (name: string) => variables.find(one => one.startsWith(`${name}=`))?.slice(name.length + 1)
  const [folder, id = ''] =
    [variable(HOME_VARIABLE), variable('HOME'), await linkOf(pid, 'cwd')]
      .flatMap(path => (path?.startsWith('/') === true ? roots.map(root => relative(root, path).split('/')) : []))
      .find(([first]) => first === 'processes' || first === 'roles') ?? []
  const managed = folder === 'processes' && mayBelongTo(id) ? resources.get(id) : undefined
  if (managed !== undefined) return { kind: 'process', name: managed.name }
  const [role = ''] = id.split('.')
  if (!roles.has(role) || !mayBelongTo(role)) return null
  if (folder === 'roles' && variable('HIVEMIND_ROLE') === role && statOf(pid)?.parent === process.pid)
    return { kind: 'role', name: role }
  const command = program.startsWith('qemu-') ? await readProcessFile(pid, 'cmdline') : ''
  const [, guest] = / -name guest=([\w.-]+) /.exec(command.replaceAll('\0', ' ')) ?? []
  return guest === undefined ? { kind: 'helper', name: `${program} of role ${role}` } : { kind: 'guest', name: guest }
}
