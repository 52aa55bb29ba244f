/** A disk that reports how long each of its successful flushes took. */
import type { Disk, DiskFile } from './disk.ts'

export function timedDisk(disk: Disk, onFlush: (ms: number) => void): Disk {
  function timed<Result>(flush: Promise<Result>): Promise<Result> {
    const startedMs = performance.now()
    // The caller handles the error.
    flush.then(
      () => onFlush(performance.now() - startedMs),
      () => {}
    )
    return flush
  }
  const timedFile = (file: DiskFile): DiskFile => ({
    ...file,
    sync: () => timed(file.sync()),
    commit(writes) {
      const commit = file.commit?.(writes) ?? null
      return commit === null ? null : timed(commit)
    }
  })
  return {
    ...disk,
    open: async name => timedFile(await disk.open(name)),
    create: async name => timedFile(await disk.create(name)),
    syncDirectory: () => timed(disk.syncDirectory())
  }
}
