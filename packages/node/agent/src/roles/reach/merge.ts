/** Merges several generators into one that yields their values as they come. None runs ahead of the reader. */
export async function * mergeAll<Value> (
  sources: ReadonlyArray<AsyncGenerator<Value, void, void>>
): AsyncGenerator<Value, void, void> {
  const running = new Set(sources)
  const ready: Array<readonly [AsyncGenerator<Value, void, void>, IteratorResult<Value, void>]> = []
  const failures: unknown[] = []
  let wake = (): void => {}
  // Not Promise.race: it would add a reaction to the promise of an idle source for each value of the others.
  const advance = (source: AsyncGenerator<Value, void, void>): void => {
    source.next().then(result => ready.push([source, result]), error => failures.push(error)).then(() => wake())
  }
  for (const source of sources) advance(source)
  try {
    while (running.size > 0) {
      const next = ready.shift()
      if (next === undefined) {
        if (failures.length > 0) throw failures[0]
        await new Promise<void>(resolve => { wake = resolve })
        continue
      }
      const [source, result] = next
      if (result.done === true) running.delete(source)
      else {
        yield result.value
        advance(source)
      }
    }
  } finally {
    for (const source of running) source.return().catch(() => {})
  }
}
