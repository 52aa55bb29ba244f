/**
 * Finds the code that a process still runs although a package has replaced or removed its file. Package managers rename
 * the new file over the old one, and the kernel then marks each mapping of the old file as deleted (proc_pid_maps(5)).
 */
import { readFileSync } from 'node:fs'

/** Only executable mappings count, because programs also map data files that they have deleted on purpose. */
const DELETED_CODE = /^\S+ ..x. \S+ \S+ \d+ +(\/.*) \(deleted\)$/gm
/** Memory that never had a file is listed as deleted too, such as the code of a just-in-time compiler. */
const MEMORY = /^\/(memfd:|dev\/|SYSV|\[aio\]|anon_hugepage)/

/** The text of `/proc/PID/maps`; empty if the process has ended, or belongs to another account. */
export function mappingsOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/maps`, 'utf8')
  } catch {
    return ''
  }
}

/** The sorted paths of the replaced program and libraries of a process. Scripts are not mapped, and so not found. */
export const replacedFilesOf = (pid: number): readonly string[] => replacedFilesIn(mappingsOf(pid))

export function replacedFilesIn(mappings: string): readonly string[] {
  const paths = [...mappings.matchAll(DELETED_CODE)].map(([, path = '']) => path)
  return [...new Set(paths)].filter(path => !MEMORY.test(path)).sort()
}
