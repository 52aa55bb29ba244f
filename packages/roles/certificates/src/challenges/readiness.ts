/** Makes the balancers and name servers answer the challenges of an order, and waits until all of them do. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ChallengeRecord } from '@hivemind/contracts'
import { AuthorityError, UNREACHABLE } from '../acme/authority.ts'
import type { Answers } from '../acme/order.ts'
import type { Certificate } from '../certificate.ts'
import { type CertificatesContext, change, nextStep, timeText } from '../store.ts'
import type { RecordNames } from './delegation.ts'

/** How long to wait for all balancers. One that does not report must not block all orders for ever. */
const BALANCERS_MS = 10_000
/** Time for the records to reach all name servers and their secondaries. */
const NAME_SERVERS_MS = 120_000
/** Name servers drop the records after this time, should nobody remove them. */
const RECORDS_MS = 15 * 60_000
const POLL_MS = 50

export async function prepareAnswers(
  certificate: Certificate,
  { needsHttp, texts }: Answers,
  recordNames: RecordNames,
  context: CertificatesContext
): Promise<void> {
  const records = texts.map(({ host, value }) => ({ name: recordNames.get(host) ?? '', value }))
  if (needsHttp) await balancersReady(certificate, context)
  if (records.length > 0) await serveRecords(certificate, records, context)
}

/** The CA may ask any balancer, so all must know the account that answers. */
async function balancersReady({ id }: Certificate, context: CertificatesContext): Promise<void> {
  const { signal, log } = context
  const endMs = performance.now() + BALANCERS_MS
  for (;;) {
    const { balancers, certificates } = context.view
    const index = certificates.find(one => one.id === id)?.index ?? 0
    if (balancers.length === 0)
      throw new AuthorityError(UNREACHABLE, 'no node answers the CA; enable the role nginx on one that has port 80')
    const waiting = balancers.filter(one => one.index === null || one.index < index).map(({ name }) => name)
    if (waiting.length === 0) return
    if (performance.now() > endMs) return log('warn', `the CA is not known to nginx on ${waiting.join(', ')}`)
    await delay(POLL_MS, undefined, { signal })
  }
}

/** The CA may ask any name server, and one that lacks a record would end the order. */
async function serveRecords(
  certificate: Certificate,
  records: ChallengeRecord[],
  context: CertificatesContext
): Promise<void> {
  const { id } = certificate
  const challenges = { until: timeText(Date.now() + RECORDS_MS), records }
  const grounds = nextStep(certificate, context, 'the name servers prove its names to the CA')
  const { changedIndex = 0 } = await change(certificate, context, { challenges }, grounds)
  const endMs = performance.now() + NAME_SERVERS_MS
  for (;;) {
    const { nameServers, certificates } = context.view
    if (certificates.find(one => one.id === id)?.challenges === undefined)
      throw new AuthorityError(UNREACHABLE, 'the certificate was changed during its order')
    const reports = nameServers.map(({ name, challenges: { [id]: report } }) =>
      report === undefined || report.index < changedIndex
        ? { name, state: 'waiting', reason: 'it does not have them' }
        : { name, ...report }
    )
    const refused = reports.find(({ state }) => state === 'refused')
    if (refused !== undefined) throw new AuthorityError('dns', `the name server on ${refused.name}: ${refused.reason}`)
    const waiting = reports.find(({ state }) => state !== 'served')
    if (waiting === undefined && reports.length > 0) return
    if (performance.now() > endMs) {
      const why =
        waiting === undefined ? 'no name server runs' : `the name server on ${waiting.name}: ${waiting.reason}`
      throw new AuthorityError(UNREACHABLE, `the TXT records for the CA are not served everywhere; ${why}`)
    }
    await delay(POLL_MS, undefined, { signal: context.signal })
  }
}
