/** Lets a guest be stopped on a disk that is full, or broken and read-only: it may be the one that has filled it. */

const NO_WRITES: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT', 'EROFS'])

/** For a note without which nothing is lost. */
export function unlessFull (write: () => void): void {
  try { write() } catch (error) {
    if (!NO_WRITES.has((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
}
