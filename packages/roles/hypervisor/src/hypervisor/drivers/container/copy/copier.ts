/**
 * The program that reads or writes the files of a container for `app cp`. The archive is its stdin or stdout.
 *
 * It enters neither the root nor a namespace of the container. So it loads no library from there (CVE-2019-14271), and
 * the container cannot see or trace it. It takes on the container's user, so that the kernel checks every permission.
 */
import { readSync, writeFileSync } from 'node:fs'
import { type CopyRequest, isAtOrBelow } from '@hivemind/contracts'
import { BLOCK_BYTES, type Copied, loadAttributeReader, receiveFiles, sendFiles } from '@hivemind/system/copy'
import type { Ids } from '../spec/users.ts'
import { containerTree } from './container-tree.ts'
import { type Bounds, checkDeletion } from './deletion-bounds.ts'

const STDIN = 0
const STDOUT = 1
const ROOT = 3
const REPORTS = 4
const CHUNK_BYTES = 262_144

export interface CopierOrder {
  readonly request: CopyRequest
  readonly ids: Ids
  /** The `cgroup.procs` of the group that limits the container's memory. */
  readonly group: string
  /** Only for a container that ends with the copy, of which nothing but the volumes lasts. */
  readonly bounds?: Bounds
}

/** It writes one in each line. */
export interface CopierReport {
  readonly partial?: string
  readonly copied?: Copied
  readonly error?: string
  readonly isMissing?: boolean
}

const report = (value: CopierReport): void => writeFileSync(REPORTS, `${JSON.stringify(value)}\n`)

/**
 * Reuses one buffer, since garbage would count as memory of the container. The parser keeps no part of whole blocks.
 */
function* readInput(): Generator<Buffer, void, void> {
  const buffer = Buffer.alloc(CHUNK_BYTES)
  for (let length = 0; ;) {
    const bytes = readSync(STDIN, buffer, length, CHUNK_BYTES - length, null)
    if (bytes === 0) return
    length += bytes
    if (length % BLOCK_BYTES > 0) continue
    yield buffer.subarray(0, length)
    length = 0
  }
}

function confine({ request, ids, group }: CopierOrder): void {
  writeFileSync('/proc/self/oom_score_adj', '1000') // Without memory, the kernel ends the copy and not the service.
  // Files in a tmpfs count as memory of the process that writes them.
  if (request.direction === 'in') writeFileSync(group, String(process.pid))
  process.umask(0)
  process.setgroups?.(ids.additionalGids)
  process.setgid?.(ids.gid)
  process.setuid?.(ids.uid)
}

function adviceFor(code: string | undefined, { archive, key }: CopyRequest): string {
  if (code === 'ENOSPC' && key !== undefined)
    return '; give the volume a larger x-hivemind.size, apply the file, and repeat the copy'
  if (archive !== true) return code === 'EACCES' ? ` for user ${process.getuid?.()}; --user names another` : ''
  const lacksRights = key === undefined && (code === 'EACCES' || code === 'EPERM')
  return lacksRights ? '; the container lacks the capabilities for --archive, so stop its service first' : ''
}

const order = JSON.parse(process.argv[2] ?? '') as CopierOrder
try {
  const { request, bounds } = order
  const tree = containerTree(ROOT)
  const readAttributes = request.archive && request.direction === 'out' ? await loadAttributeReader() : undefined
  confine(order)
  if (request.direction === 'in') {
    const onPartial = (partial: string): void => report({ partial })
    const checkTarget = (path: string): void => {
      if (bounds?.volumes.some(volume => isAtOrBelow(path, tree.resolve(volume.path))) === false)
        throw new Error(`${path} is not in a volume, and a stopped service keeps files only in volumes`)
      if (request.deletes) checkDeletion(path, request.path, bounds ?? { volumes: [], mounted: [] }, tree)
    }
    const options = { ...request, tree, allowsAnyLink: true, keepsOwners: request.archive, onPartial, checkTarget }
    report({ copied: await receiveFiles(readInput(), options) })
  } else {
    const { path, followsLink, exact } = request
    for (const chunk of sendFiles(tree, path, followsLink, { readAttributes, exact })) writeFileSync(STDOUT, chunk)
  }
} catch (error) {
  const { code, message } = error as NodeJS.ErrnoException
  report({ error: message + adviceFor(code, order.request), isMissing: code === 'ENOENT' })
  process.exitCode = 1
}
