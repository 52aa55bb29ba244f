/**
 * The reporter of `node:test` with which `hivemind role test` runs a role's own tests. It prints only failures, and
 * ends a process that stays alive after one, as when a failed test has not closed its server.
 */
import type { TestEvent } from 'node:test/reporters'
import { errorReport } from './error-report.ts'
import { FAILED_MARK } from './own-tests.ts'

/** After a failure, the process ends when no test has begun or ended for so long. */
const QUIET_MS = 2_000

// biome-ignore lint/style/noDefaultExport: Node loads a reporter by its default export.
export default async function* report(events: AsyncIterable<TestEvent>): AsyncGenerator<string, void, void> {
  let timer: NodeJS.Timeout | undefined
  for await (const event of events) {
    timer?.refresh()
    if (event.type === 'test:diagnostic' && event.data.message.startsWith('Error: '))
      yield `${FAILED_MARK}${event.data.message}\n`
    if (event.type !== 'test:fail' || event.data.todo) continue
    timer ??= setTimeout(() => process.exit(1), QUIET_MS).unref()
    const {
      name,
      details: { error }
    } = event.data
    if ('failureType' in error && error.failureType === 'subtestsFailed') continue
    yield `${FAILED_MARK}${name}: ${errorReport(error.cause ?? error)}\n`
  }
}
