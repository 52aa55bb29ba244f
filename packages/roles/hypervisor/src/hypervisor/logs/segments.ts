/**
 * The log of a replica on disk: `logs/ID` beside `guests/ID`, so that it outlives the guest.
 *
 * conmon writes to one file, and replaces it by an empty one when it is full. Each of these files gets a hard link in
 * the log, and is then a segment. Nothing is copied, and the size has a limit even while this role does not run. A
 * segment is named after the offset of its first byte in the whole log, so offsets stay valid when old segments go.
 */
import { existsSync, linkSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { LOG_TAGS } from '@hivemind/contracts'
import { replaceFileSync } from '@hivemind/system'
import * as z from 'zod'
import type { Vm } from '../../shared/vm.ts'
import { beyondReplicaLimit } from './retention.ts'

const OWNER_FILE = 'replica.json'

/** The replica that a log belongs to. It is stored, because the cluster forgets a replica that is removed. */
const owner = z.object({
  name: z.string(),
  application: z.string(),
  appId: z.string().optional(),
  service: z.string(),
  revision: z.string(),
  release: z.int(),
  job: z.boolean()
})
export type Owner = z.output<typeof owner>

export interface Segment {
  readonly path: string
  readonly offset: number
  readonly bytes: number
  /** When it was last written, in milliseconds since 1970. */
  readonly writtenAt: number
  readonly inode: number
  /** Whether it is still the file of a container, so that deleting it would free nothing. */
  readonly isActive: boolean
}

/** @param guest - the directory of a guest */
export const logDirectoryOf = (guest: string): string => join(dirname(dirname(guest)), 'logs', basename(guest))

export const listIfExists = (directory: string): string[] => (existsSync(directory) ? readdirSync(directory) : [])

/** The oldest comes first. */
export function listSegments(directory: string): Segment[] {
  return listIfExists(directory)
    .filter(name => /^\d+\.log$/.test(name))
    .sort()
    .map(name => {
      const path = join(directory, name)
      const { size: bytes, mtimeMs: writtenAt, ino: inode, nlink } = statSync(path)
      return { path, offset: Number.parseInt(name, 10), bytes, writtenAt, inode, isActive: nlink > 1 }
    })
}

export function endOffsetOf(segments: readonly Segment[]): number {
  const { offset = 0, bytes = 0 } = segments.at(-1) ?? {}
  return offset + bytes
}

/** @returns undefined if the file is missing or damaged */
export function readOwner(directory: string): Owner | undefined {
  try {
    return owner.parse(JSON.parse(readFileSync(join(directory, OWNER_FILE), 'utf8')))
  } catch {
    return undefined
  }
}

/** Make a file the newest segment of a replica's log, unless the log has it. */
export function addSegment(directory: string, file: string, { name, tags, replica }: Vm): void {
  if (readOwner(directory) === undefined) {
    const fields = { ...replica, name, appId: tags[LOG_TAGS.appId], release: Number(tags[LOG_TAGS.release]) || 0 }
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    replaceFileSync(join(directory, OWNER_FILE), JSON.stringify(owner.parse(fields)))
  }
  const segments = listSegments(directory)
  const { ino } = statSync(file)
  if (segments.some(({ inode }) => inode === ino)) return
  for (const { path } of beyondReplicaLimit(segments)) rmSync(path)
  // The gap of one byte reads as a line break. It ends a record that a full disk has cut short.
  linkSync(file, join(directory, `${String(endOffsetOf(segments) + 1).padStart(16, '0')}.log`))
}
