/**
 * What a container has printed, in all its runs on this node. When the file of conmon is full, conmon replaces it by an
 * empty one. So we give each file a second name, which keeps it: a replica has a log of many such files, and any
 * other container keeps one.
 */
import { appendFileSync, linkSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { isReplica } from '../../../shared/vm.ts'
import { migrateOutputFiles } from '../../../stored.ts'
import type { OutputFiles } from '../../driver.ts'
import { decodeOutput } from '../../logs/output-files.ts'
import { addSegment, logDirectoryOf } from '../../logs/segments.ts'
import type { GuestPlace } from '../../own-driver.ts'
import { bundleOf } from './paths.ts'
import { outputBytesMax, outputOf } from './runtime.ts'

type Place = Pick<GuestPlace, 'directory'>

function pathsOf(place: Place): readonly [old: string, link: string, newest: string] {
  const path = outputOf(place)
  return [`${path}.old`, `${path}.link`, path]
}

export const failedCheckOf = (place: Place): string => join(bundleOf(place), 'failed-check.log')

export const outputFiles = (place: Place): OutputFiles => ({
  paths: pathsOf(place),
  decode: decodeOutput,
  failedCheck: failedCheckOf(place)
})

export function keepOutput(place: GuestPlace): void {
  try {
    if (isReplica(place.vm)) keepInLog(place)
    else keepLastFile(place)
  } catch {
    /* On a full disk the guest goes on, and its older lines are lost. */
  }
}

/** @returns a test of whether the file of conmon lacks its second name */
export function watchOutput(place: Place): () => boolean {
  const path = outputOf(place)
  return () => statSync(path, { throwIfNoEntry: false })?.nlink === 1
}

function keepLastFile(place: Place): void {
  const [old, link, newest] = pathsOf(place)
  const [linked, found] = [link, newest].map(path => statSync(path, { throwIfNoEntry: false })?.ino)
  if (found === undefined || found === linked) return
  if (linked !== undefined) renameSync(link, old)
  linkSync(newest, link)
}

function keepInLog(place: GuestPlace): void {
  const [old, link, newest] = pathsOf(place)
  const log = logDirectoryOf(place.directory)
  migrateOutputFiles([old, link], path => addSegment(log, path, place.vm))
  if (statSync(newest, { throwIfNoEntry: false })?.nlink === 1) addSegment(log, newest, place.vm)
}

/** End the last line before a start, because the new run's first line would otherwise continue it. */
export function endLine(place: Place): void {
  try {
    const records = readFileSync(outputOf(place), 'latin1')
    const last = decodeOutput(records.slice(records.lastIndexOf('\n', records.length - 2) + 1))
    const rest = last?.isComplete === false ? `${last.time} stdout F \n` : ''
    if (records !== '') appendFileSync(outputOf(place), `${records.endsWith('\n') ? '' : '\n'}${rest}`)
  } catch {
    /* It is the first run, or the disk is full. */
  }
}

/**
 * Remove a full file before a start. Each conmon counts only what it writes itself, so the file of a container that
 * keeps crashing would grow without a limit.
 */
export function limitOutput(place: GuestPlace): void {
  keepOutput(place)
  const path = outputOf(place)
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) >= outputBytesMax(place)) rmSync(path)
}
