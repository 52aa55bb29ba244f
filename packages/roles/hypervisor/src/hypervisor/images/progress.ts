/** Long work as the streamed answer of an ask: texts that say how far it is, and then its result. */
import { setTimeout as delay } from 'node:timers/promises'

const SAY_MS = 500

/** `say` replaces the last text, and each value of `send` is delivered at once. */
export type ReportedWork<Result> = (say: (text: string) => void, send: (value: object) => void) => Promise<Result>

export async function * withProgress<Result> (work: ReportedWork<Result>): AsyncGenerator<unknown, void, void> {
  const values: object[] = []
  let [text, said, saidMs, isDone] = ['', '', Number.NEGATIVE_INFINITY, false]
  let wake = (): void => {}
  const result = work(now => { text = now }, value => {
    values.push(value)
    wake()
  }).finally(() => {
    isDone = true
    wake()
  })
  result.catch(() => {}) // Thrown below, unless the caller has gone.
  while (!isDone) {
    if (text !== said && performance.now() - saidMs >= SAY_MS) {
      said = text
      saidMs = performance.now()
      yield said
    }
    yield * values.splice(0)
    if (values.length === 0 && !isDone)
      await Promise.race([new Promise<void>(resolve => { wake = resolve }), delay(SAY_MS)])
  }
  yield await result
}
