/** Which test files share a process, and what the runner and such a process tell each other. Pure. */
import { usesAgents } from '../files.ts'
import { isLong } from '../suites.ts'

/** The runner writes one as JSON to the descriptor `JOBS_FD`, and the next one only after `FILE_PASSED`. */
export interface Job {
  readonly file: string
  /** The beginning of the paths of its `t.testdir()`. */
  readonly testdir: string
  readonly env: Readonly<Record<string, string>>
}

export const JOBS_FD = 3
/** The process prints this line when it can take another file. Otherwise it exits, as the file alone would. */
export const FILE_PASSED = '# The file has passed, and its process waits for the next one.'

const NEEDS_OWN_PROCESS: readonly RegExp[] = [
  // It mocks or configures something that tap does not restore.
  /'node:(test|module|v8)'|\bglobalThis\b|\.prototype\b|\bconfigureGlobal\b|\bset(Priority|Default[A-Z])/,
  // It measures the memory of its process, or starts itself again.
  /\b(memoryUsage|poolSize)\b|\bimport\.meta\.(filename|main)\b|\benterOwn[A-Z]/,
  // Node 26 has crashed with SIGSEGV in such files, rarely, and only after other files. The cause is unknown.
  /\bMemoryDisk\b/,
  // It says so, for a reason that its text does not show.
  /^ \* Own process: /m
]

/** A long file would gain little, because its start is a small part of its time. */
export function sharesProcess(file: string, text: string): boolean {
  const isQuickUnitTest = file.endsWith('.test.ts') && !usesAgents(file) && !isLong(file)
  return isQuickUnitTest && !NEEDS_OWN_PROCESS.some(pattern => pattern.test(text))
}
