/**
 * Checks what a team's role writes in those kinds of shipped roles that the catalogue opens to teams, such as `user`.
 *
 * A check compares the resource with all others of its kind. So this node first catches up with the leader, and checks
 * the next write only when the last one has been answered.
 */
import { type ErrorDetails, HivemindError } from '@hivemind/base'
import { operatorRightsOf } from '@hivemind/catalogue'
import { type Control, type Draft, type EntryBodies, kindIn, precheck } from '@hivemind/control'
import type { Answer } from '@hivemind/kernel'
import { type ResourceRow, roleErrorOf } from '@hivemind/role/protocol'
import PQueue from 'p-queue'
import { checkReserves } from '../../admission/reserves.ts'
import { explainError } from '../code/manifest-changes.ts'
import type { NodeServices } from '../process/node-services.ts'
import { isOfTeam } from '../process/withheld-errors.ts'
import type { ImportedKinds, WriteChecks } from '../requests/proposals.ts'
import { type CheckTerms, catalogueOwnerOf, shippedOwnerOf } from './shipped-kinds.ts'

/** Includes the wait for earlier writes, and the start of a process that checks. */
const CHECK_MS = 10_000
/** This is longer than any valid name, and leaves room for the reason in a refusal. */
const NAME_SHOWN_MAX = 128

interface CheckingNode extends Pick<NodeServices, 'control' | 'catchUp'> {
  /** @throws {HivemindError} HIVE_ROLE_DECLINED, HIVE_ROLE_UNCHECKED */
  readonly checkResource: (resource: ResourceRow, terms: CheckTerms) => Promise<unknown>
}

const writeIn = ({ body }: Draft): EntryBodies['role-wrote'] => body as EntryBodies['role-wrote']

/** The guard has stricter rules for names than the log, so its refusal tells what is really expected. */
function hasOnlyInvalidName(control: Control, draft: Draft, error: ErrorDetails): boolean {
  const wrote = writeIn(draft)
  const { id, name } = wrote.fact.body as { readonly id: unknown; readonly name: unknown }
  if (error.code === 'HIVE_KEY_TAKEN' || typeof name !== 'string') return false
  const fact = { ...wrote.fact, body: { ...wrote.fact.body, name: id } }
  return precheck(control, { ...draft, body: { ...wrote, fact } } as Draft) === null
}

export class CheckedWrites implements WriteChecks {
  readonly #node: CheckingNode
  readonly #queue = new PQueue({ concurrency: 1 })

  constructor(node: CheckingNode) {
    this.#node = node
  }

  needsCheck(draft: Draft, imported: ImportedKinds): boolean {
    return this.#guardOf(draft, imported) !== undefined || this.#changesUnknownResource(draft)
  }

  async write(draft: Draft, imported: ImportedKinds, send: () => Promise<Answer>): Promise<Answer> {
    const endMs = performance.now() + CHECK_MS
    const leftMs = (): number => Math.round(endMs - performance.now())
    return await this.#queue.add(async () => {
      if (leftMs() <= 0 || !(await this.#node.catchUp(leftMs()))) return { type: 'refused', error: lateError() }
      const error = await this.check(draft, imported, Math.max(1, leftMs()))
      if (error === null) return await send()
      return error.code === 'HIVE_ROLE_UNCHECKED'
        ? { type: 'refused', error }
        : { type: 'proposed', results: [{ type: 'refused', error }] }
    })
  }

  async check(draft: Draft, imported: ImportedKinds, deadlineMs = CHECK_MS): Promise<ErrorDetails | null> {
    const guard = this.#guardOf(draft, imported)
    if (guard === undefined) return null
    const control = this.#node.control()
    // The guard could not read a malformed resource, which would look like a failure that is worth a retry.
    const malformed = precheck(control, draft)
    if (malformed !== null && !hasOnlyInvalidName(control, draft, malformed))
      return explainError(control, draft, malformed)
    const { role, fact } = writeIn(draft)
    const body = fact.body as EntryBodies['resource-created' | 'resource-changed']
    const name = body.name.slice(0, NAME_SHOWN_MAX)
    const resource = { ...body, name, kind: kindIn(control, fact), version: 'from' in body ? body.from + 1 : 1 }
    try {
      checkReserves(control, fact) // Strangers may cause these writes, through a public form.
      const terms = { isAdmin: false, guard, isRemoval: false, actor: `role:${role}`, writer: role, deadlineMs }
      await this.#node.checkResource(resource, terms)
      return malformed
    } catch (error) {
      if (error instanceof HivemindError)
        return error.code === 'HIVE_ROLE_DECLINED' ? error.details : (malformed ?? error.details)
      throw error
    }
  }

  #guardOf(draft: Draft, imported: ImportedKinds): string | undefined {
    const { fact } = writeIn(draft)
    if (fact.type === 'resource-removed') return undefined
    const control = this.#node.control()
    const kind = kindIn(control, fact)
    if (operatorRightsOf(kind).checksRoles !== true || !this.#isOfTeam(draft)) return undefined
    return imported.includes(kind) ? catalogueOwnerOf(kind) : shippedOwnerOf(control, kind)
  }

  /** The resource may be a checked one that this node has not applied yet, or that the same batch creates. */
  #changesUnknownResource(draft: Draft): boolean {
    const { fact } = writeIn(draft)
    return fact.type === 'resource-changed' && kindIn(this.#node.control(), fact) === '' && this.#isOfTeam(draft)
  }

  #isOfTeam(draft: Draft): boolean {
    const role = this.#node.control().roles.get(writeIn(draft).role)
    return role === undefined || isOfTeam(role)
  }
}

const lateError = (): ErrorDetails =>
  roleErrorOf(
    'HIVE_ROLE_UNCHECKED',
    `the write cannot be checked now: this node has not caught up with a quorum within ${CHECK_MS / 1_000} s`
  )
