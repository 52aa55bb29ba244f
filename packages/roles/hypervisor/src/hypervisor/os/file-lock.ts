/** Locks that give one task of this process at a time the use of a file. Other processes do not see them. */
import { KeyedQueue } from '@hivemind/system'

const queues = new KeyedQueue()

/**
 * Run the work once all earlier work on the file has ended. Two concurrent mounts of a volume could create two loop
 * devices for it, which would corrupt it. The lock is not reentrant.
 */
export async function withFileLock<Result>(file: string, work: () => Promise<Result>): Promise<Result> {
  return await queues.run(file, work)
}

/** Take several locks. All callers must give the files in the same order, or two of them could deadlock. */
export const withFileLocks = async <Result>(
  [first, ...rest]: readonly string[],
  work: () => Promise<Result>
): Promise<Result> =>
  first === undefined ? await work() : await withFileLock(first, async () => await withFileLocks(rest, work))
