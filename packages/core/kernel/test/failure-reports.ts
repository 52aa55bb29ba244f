/** False failure reports, and the text form of reports and failures. Pure. */
import { nodeId } from '@hivemind/base'
import type { Framed, NodeView } from '../src/index.ts'

/** A report that these members are unreachable. */
export function falseReport (subjects: readonly string[]): Framed {
  const accusations = subjects.map(subject => ({
    subject: nodeId(subject), incarnation: 2 ** 40, unreachable: true, missed: 99, denied: 3, silentTicks: 9999,
    connected: false
  }))
  return { protocol: 'swim', message: { type: 'report', incarnation: 2 ** 20, accusations } }
}

/** What a node shows about members with problems: current accusations and failures in the log. */
export function showFailures ({ accusations, failures, members }: NodeView): readonly string[] {
  const accused = accusations.map(({ accuser, subject, unreachable, missed, denied, connected }) =>
    `${accuser} holds ${subject} ${unreachable ? 'unreachable' : 'suspect'}: missed ${missed}, denied ${denied}, ` +
      `connection ${connected ? 'open' : 'closed'}`)
  const failed = failures.map(({ id, index: at, observers, accusers, returned }) =>
    `${id} failed at ${at}, say ${accusers.length} of ${observers}: ${accusers.map(one => one.id).join(' ')}` +
      (returned === null ? '' : `; back at ${returned.index}`))
  const conditions = members.map(({ id, condition, stopped }) => `${id}=${stopped ? 'stopped' : condition}`)
  return [...accused, ...failed, conditions.join(' ')]
}
