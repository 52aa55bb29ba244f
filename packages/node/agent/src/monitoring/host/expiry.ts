/** Warns before access tokens, join tokens and the certificate of the HTTPS port expire. */
import { X509Certificate } from 'node:crypto'
import { EXPIRY_WARNING_MS, SETUP_TOKEN_PREFIX } from '@hivemind/api/internal'
import {
  type Control,
  type JournalPosition,
  type Resource,
  readToken,
  resourcesSince,
  TOKEN_KIND,
  type Token
} from '@hivemind/control'
import type { HistorySource } from '../../history/history.ts'
import type { Finding } from '../finding.ts'
import { finding } from '../problem-types/index.ts'

const DAY_MS = 86_400_000
/** A token for a week is meant to expire. The eighth day allows for the clock of the client that has made it. */
const SHORT_LIVED_MS = 8 * DAY_MS
/** An expired token stays listed for this long, because the end of its problem would read like a repair. */
const EXPIRED_MS = 7 * DAY_MS
const UNUSED_MS = 35 * DAY_MS

interface Life {
  readonly createdAt: number
  readonly expiresAt: number
}

/** Certificates are usually renewed when a third of their time is left, so the warning begins after that. */
const endsSoon = ({ createdAt, expiresAt }: Life, now: number): boolean =>
  expiresAt - now < Math.min(EXPIRY_WARNING_MS, (expiresAt - createdAt) / 4)

const needsWarning = (token: Life, now: number): boolean =>
  token.expiresAt - token.createdAt >= SHORT_LIVED_MS && endsSoon(token, now) && now - token.expiresAt < EXPIRED_MS

/** @param pem - empty while the port is closed */
export function certificateFindings(node: string, pem: string, now: number): readonly Finding[] {
  if (pem === '') return []
  const { validFromDate, validToDate } = new X509Certificate(pem)
  const expiresAt = validToDate.getTime()
  if (!endsSoon({ createdAt: validFromDate.getTime(), expiresAt }, now)) return []
  return [finding('expires-soon', `node/${node}`, { kind: 'certificate', name: node, expiresAt, now })]
}

/** The object has the token's ID, because it becomes a label of a metric, and the name may be that of a person. */
export function accessTokenFindings(resource: Resource, now: number): readonly Finding[] {
  const {
    id,
    name,
    createdAt,
    definition: { usedOn }
  } = resource
  const token = readToken(resource)
  if (token === null || !needsWarning({ createdAt, expiresAt: token.expiresAt }, now)) return []
  const isUsed = now - Date.parse(String(usedOn)) < UNUSED_MS
  const found = finding('expires-soon', `${TOKEN_KIND}/${id}`, {
    kind: 'access-token',
    name,
    expiresAt: token.expiresAt,
    now,
    owner: token.owner,
    isUnused: !isUsed,
    isOfSetup: name.startsWith(SETUP_TOKEN_PREFIX)
  })
  return [{ ...found, adminOnly: true }]
}

export function joinTokenFindings(token: Life & Pick<Token, 'id'>, now: number): readonly Finding[] {
  if (!needsWarning(token, now)) return []
  const { id, expiresAt } = token
  const found = finding('expires-soon', `join-token/${id}`, { kind: 'join-token', name: id, expiresAt, now })
  return [{ ...found, adminOnly: true }]
}

/** Follows the tokens of the cluster, without reading all resources or the log at each check. */
export class TokenCheck {
  #accessTokenIds: readonly string[] = []
  #position: JournalPosition | null = null
  /** When each join token was created. Only the log records that. */
  #createdAt: ReadonlyMap<string, number | undefined> = new Map()

  async findings(control: Control, log: HistorySource, now: number): Promise<readonly Finding[]> {
    const findings = this.#accessTokens(control).flatMap(token => accessTokenFindings(token, now))
    const times = new Map<string, number | undefined>()
    for (const token of [...control.tokens.values()].filter(({ revoked, usesLeft }) => !revoked && usesLeft > 0)) {
      const createdAt = this.#createdAt.get(token.id) ?? (await creationTime(token, log))
      times.set(token.id, createdAt)
      if (createdAt !== undefined) findings.push(...joinTokenFindings({ ...token, createdAt }, now))
    }
    this.#createdAt = times
    return findings
  }

  #accessTokens(control: Control): readonly Resource[] {
    const { changedResources: journal, resources } = control
    const tokens = [...new Set([...this.#accessTokenIds, ...resourcesSince(control, this.#position)])]
      .flatMap(id => resources.get(id) ?? [])
      .filter(({ kind }) => kind === TOKEN_KIND)
    this.#accessTokenIds = tokens.map(({ id }) => id)
    this.#position = { journal, count: journal.count }
    return tokens
  }
}

/** A few entries are read, because those of Raft itself have no time. */
const ENTRIES_READ = 4

/** If the log has dropped the token's entry, the token is at least as old as the first entry that is left. */
async function creationTime({ createdIndex }: Token, log: HistorySource): Promise<number | undefined> {
  const from = createdIndex > log.firstIndex() ? createdIndex : log.firstIndex()
  const rows = await log.readLog(from, ENTRIES_READ).catch(() => [])
  return rows.find(({ envelope }) => envelope !== null)?.envelope?.at
}
