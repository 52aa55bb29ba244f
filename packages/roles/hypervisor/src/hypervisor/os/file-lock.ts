/** Locks that give one task of this process at a time the use of a file. Other processes do not see them. */

const turns = new Map<string, Promise<unknown>>()

/** One user of a file at a time: two loop devices for it would destroy its content. */
export async function inTurn<Result> (file: string, work: () => Promise<Result>): Promise<Result> {
  const turn = (turns.get(file) ?? Promise.resolve()).then(work, work)
  turns.set(file, turn)
  try { return await turn } finally { if (turns.get(file) === turn) turns.delete(file) }
}

/** Take several locks. All callers must give the files in the same order, or two of them could deadlock. */
export const inTurns = async <Result>(
  [first, ...rest]: readonly string[], work: () => Promise<Result>
): Promise<Result> =>
  first === undefined ? await work() : await inTurn(first, async () => await inTurns(rest, work))
