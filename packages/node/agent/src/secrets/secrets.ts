/**
 * Secrets of the cluster (docs/how-to/secrets.md). Only voters encrypt and decrypt; every other agent calls one.
 *
 * Values are in memory only. They reach neither the kernel nor its trace, which get encrypted ones.
 */
import { encodeRecoveryKey } from '@hivemind/api/internal'
import { HivemindError, invariant, type NodeId } from '@hivemind/base'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import {
  type Control,
  errorFromCode as controlErrorFrom,
  type EntryBodies,
  isForVoters,
  placingFields,
  precheck,
  presentSecretKey,
  readableBy,
  rotationClaim,
  type Secret,
  unseenKeyClaim,
  writingFenceOf
} from '@hivemind/control'
import type { ProposeResult } from '@hivemind/kernel'
import { actorFor } from '../audit/actors.ts'
import { type ChangeNote, draftOf } from '../calls/drafts.ts'
import type { Input, Output } from '../calls/table.ts'
import { errorOf } from '../errors.ts'
import { createKey, keyId, seal, unseal } from './cipher.ts'
import { KeyExchange, type KeyExchangeOptions } from './key-exchange.ts'
import { decodeRecoveryKey } from './keyring.ts'
import { Rotation, type RotationOptions } from './rotation.ts'
import { CATCH_UP_MS, WRITE_MS, writeAll } from './writes.ts'

export type SecretsOptions = KeyExchangeOptions & RotationOptions

type SecretWritten = Output<'secret-set'>

/** Attempts of a write that conflicts with concurrent writes. */
const TRIES_MAX = 5

/** The part of an answer that shows a recovery key, when a write is the first to use a key that nobody has seen. */
type ShownKey = Pick<SecretWritten, 'recoveryKey' | 'isNewKey'>
const NO_KEY: ShownKey = { recoveryKey: null }

/** Only an admin is shown a new recovery key. */
type Writer = 'admin' | 'role'

interface PresentKey {
  readonly key: Buffer
  readonly shown: ShownKey
  /** Whether the answer to this write ends the claim that the key is unseen. */
  readonly endsClaim?: boolean
}

export class Secrets {
  readonly #options: SecretsOptions
  readonly keys: KeyExchange
  readonly rotation: Rotation

  constructor(options: SecretsOptions) {
    this.#options = options
    this.keys = new KeyExchange(options)
    this.rotation = new Rotation(options)
  }

  /** Set a value, who may read it, or both. */
  async set(request: Input<'secret-set'>): Promise<SecretWritten> {
    return await this.#set(request, 'admin', () => {})
  }

  /** @param check - throws when the present state does not permit it */
  async #set(
    { name, value, roles, ...note }: Input<'secret-set'>,
    writer: Writer,
    check: () => void
  ): Promise<SecretWritten> {
    let first: PresentKey | undefined
    for (let tries = 1; ; tries++) {
      await this.#catchUp()
      check()
      const before = this.#options.control().secrets.get(name)
      if (before === undefined && value === null) throw unknown(name)
      const from = before?.version ?? 0
      const bytes = value === null ? await this.#open(before as Secret) : Buffer.from(value, 'base64')
      // The key comes last, because an error after its creation would leave the new recovery key unseen.
      const present = await this.#settledKey(note, writer)
      if (first === undefined || present.shown !== NO_KEY) first = present
      const key = keyId(present.key)
      const sealed = seal(present.key, bytes, { name, version: from + 1 })
      const body = { name, from, roles: roles ?? before?.roles ?? [], key, sealed }
      const result = await this.#propose('secret-set', body, note)
      if (result.type === 'applied') {
        const { index, term, epoch, txid } = result
        if (first.endsClaim === true) await this.#markSeen(first.key, note)
        return { index, term, epoch, txid, name, version: from + 1, ...first.shown }
      }
      if (result.error.code !== 'HIVE_SECRET_CHANGED' || tries >= TRIES_MAX) throw new HivemindError(result.error)
    }
  }

  /** Use a new key, and encrypt all secrets with it. The same recovery key again continues that. */
  async rotate({ recoveryKey, ...note }: Input<'secret-rotate'>): Promise<Output<'secret-rotate'>> {
    const { control, keyring } = this.#options
    const chosen = recoveryKey === undefined ? undefined : decodeRecoveryKey(recoveryKey)
    await this.#catchUp()
    const key = chosen === undefined ? await this.#replaceKey(note) : await this.#useChosen(chosen, note)
    await this.keys.fetch([...control().secretKeys.keys()])
    await this.rotation.finish(keyId(key), note)
    const { secrets, appliedIndex: index } = control()
    const old = [...secrets.values()].filter(secret => secret.key !== keyId(key))
    const unreadable = old.filter(secret => keyring.get(secret.key) === undefined).map(({ id }) => id)
    const left = old.map(({ id }) => id).filter(id => !unreadable.includes(id))
    return { index, secrets: secrets.size, unreadable, left, recoveryKey: encodeRecoveryKey(key) }
  }

  /** The claim is written first, so that no leader sees the key without it. */
  async #useChosen(key: Buffer, note: ChangeNote): Promise<Buffer> {
    const { control, keyring } = this.#options
    keyring.add([key])
    if (presentSecretKey(control()) === keyId(key)) return key
    const claim = rotationClaim(keyId(key))
    const claimed = control().keys.has(claim.key) ? null : await this.#propose('key-claimed', claim, note)
    if (claimed?.type === 'refused') throw new HivemindError({ ...claimed.error, changed: 'no' })
    return await this.#replaceKey(note, key).catch(async (error: unknown) => {
      if (error instanceof HivemindError && error.details.changed === 'no')
        await this.#propose('key-released', claim, note)
      throw error
    })
  }

  /** The first key of a new cluster, before it has secrets. @returns null when there is one already */
  async found(): Promise<{ readonly recoveryKey: string | null }> {
    const { control, keyring } = this.#options
    const exists = control().secretKeys.size > 0 || keyring.newest !== ''
    return { recoveryKey: exists ? null : encodeRecoveryKey(await this.keys.create()) }
  }

  /** Make secrets readable again with a recovery key. @throws {HivemindError} HIVE_SECRET_RECOVERY_KEY */
  async unlock({ recoveryKey }: { readonly recoveryKey: string }): Promise<{ readonly secrets: number }> {
    const key = decodeRecoveryKey(recoveryKey)
    const { secretKeys, secrets } = this.#options.control()
    if (!secretKeys.has(keyId(key)))
      throw new HivemindError(errorOf('HIVE_SECRET_RECOVERY_KEY', 'the recovery key does not match any of the secrets'))
    this.#options.keyring.add([key])
    await this.keys.share([keyId(key)])
    return { secrets: [...secrets.values()].filter(one => one.key === keyId(key)).length }
  }

  /** For this node only: the keys in use, the present one last. @throws {HivemindError} HIVE_SECRET_LOCKED */
  recoveryKeys(): readonly string[] {
    const { control, keyring } = this.#options
    const present = presentSecretKey(control()) || keyring.oldest
    if (keyring.get(present) === undefined)
      throw locked(
        'this voter has no recovery key: enter it with hivemind secret unlock, or create one with hivemind secret ' +
          'rotate'
      )
    const ids = new Set([...control().secretKeys.keys(), present])
    return [...ids].flatMap(id => keyring.get(id) ?? []).map(encodeRecoveryKey)
  }

  /** IDs of the keys that are here. */
  async readable(): Promise<{ readonly keys: readonly string[] }> {
    return { keys: this.#options.keyring.ids }
  }

  /**
   * Read a secret for a role that works on a node.
   *
   * Without a quorum the decision uses the state as it was.
   */
  async read({ role, name, index }: Input<'secret-read'>, from: NodeId): Promise<Output<'secret-read'>> {
    const { control, catchUp } = this.#options
    await catchUp(CATCH_UP_MS)
    const state = control()
    if (state.appliedIndex < index) throw locked(`this voter has not applied entry ${index} yet`)
    const secret = state.secrets.get(name)
    if (secret === undefined) throw unknown(name)
    if (!readableBy(state, { role, node: from })(name)) {
      if (isForVoters(name) && !state.voters.includes(from))
        throw denied(`${name} is only for voters, but role ${role} runs on ${from}, which does not vote`)
      const [owner = ''] = name.split('.')
      if (!state.roles.has(owner) && SHIPPED_ROLES.some(one => one.name === owner && one.protects.secrets?.length))
        throw denied(`${name} is unavailable while role ${owner} is disabled: hivemind role enable ${owner}`)
      throw denied(
        placingFields(state, name).length > 0
          ? `${name} is only for nodes with a resource that refers to it, and ${from} has none`
          : `role ${role} may not read ${name}: hivemind secret set ${name} --keep-value --add-roles ${role}`
      )
    }
    if (writingFenceOf(state, role, from) === null) throw denied(`${from} does not hold role ${role}`)
    return { value: (await this.#open(secret)).toString('base64'), index: secret.changedIndex }
  }

  /** Write a secret of a role that works on a node, with the name of the role in front; null removes it. */
  async write(
    { role, fence, name, value, readers, author, reason }: Input<'secret-write'>,
    from: NodeId
  ): Promise<{ readonly index: number }> {
    const { control, self } = this.#options
    const check = (): void => {
      if (!name.startsWith(`${role}.`)) throw denied(`role ${role} may not write ${name}`)
      if (writingFenceOf(control(), role, from) !== fence) throw denied(`${from} does not hold role ${role}`)
    }
    const nameOf = (node: NodeId): string => control().members.get(node)?.name ?? node
    const writer = `role:${role}@${nameOf(from)}`
    const actor = actorFor(author, from === self ? writer : actorFor(writer, `voter@${nameOf(self)}`))
    const note = { actor, reason: reason || `role ${role}` }
    if (value !== null) {
      const { index, isNewKey } = await this.#set({ name, value, roles: readers, ...note }, 'role', check)
      if (isNewKey === true)
        this.#options.log.warn({}, 'secrets have a key now: hivemind secret rotate shows one to keep')
      return { index }
    }
    await this.#catchUp()
    check()
    const secret = control().secrets.get(name)
    if (secret === undefined) return { index: 0 }
    const result = await this.#propose('secret-removed', { name, from: secret.version }, note)
    if (result.type === 'refused') throw new HivemindError(result.error)
    return { index: result.index }
  }

  /** @throws {HivemindError} HIVE_DEGRADED, HIVE_TIMEOUT: nothing can be written now */
  async #catchUp(): Promise<void> {
    if (await this.#options.catchUp(WRITE_MS)) return
    const answer = await this.#options.request({ type: 'read-index' }, WRITE_MS)
    if (answer.type === 'refused') throw new HivemindError(answer.error)
    await this.#options.catchUp(WRITE_MS) // An election has ended meanwhile.
  }

  /** Of several writes that find no key, one makes it, and the others use that. */
  async #settledKey(note: ChangeNote, writer: Writer): Promise<PresentKey> {
    return await this.#presentKey(note, writer).catch(async (error: unknown) => {
      if (!(error instanceof HivemindError) || error.code !== 'HIVE_SECRET_CHANGED') throw error
      await this.#catchUp()
      return await this.#presentKey(note, writer)
    })
  }

  /** The key for new values. The first one, or one that replaces a lost one, is made now. */
  async #presentKey(note: ChangeNote, writer: Writer): Promise<PresentKey> {
    const { control, keyring } = this.#options
    const id = presentSecretKey(control())
    const kept = (): Buffer | undefined => keyring.get(id === '' ? keyring.oldest : id)
    const unreachable = kept() === undefined ? await this.keys.fetch(id === '' ? [] : [id]) : []
    if (unreachable.length > 0 && id !== '')
      throw locked(`no reachable voter has the key; ${unreachable.join(', ')} may have it`)
    const staysUnseen = writer === 'role' || (id === '' && !founderAnswers(control(), unreachable))
    const unseen = kept() === undefined ? await this.#unseenKey(note) : undefined
    // Another write has brought a key meanwhile. Replacing that would void the recovery key that it has shown.
    if (presentSecretKey(control()) !== id) return await this.#presentKey(note, writer)
    const known = kept()
    if (known !== undefined && id !== '') return { key: known, shown: NO_KEY }
    if (known === undefined && unseen !== undefined) keyring.add([unseen])
    const reason = known === undefined ? 'no voter has a key for secrets' : 'the first secret needs a key'
    const key = await this.#replaceKey({ ...note, reason }, known ?? unseen)
    // A key without the claim was shown by `init`, or given to a restore. One with it may be left from a failed write.
    const isNewKey = control().keys.has(unseenKeyClaim(keyId(key)).key)
    const recoveryKey = isNewKey ? encodeRecoveryKey(key) : null
    return { key, shown: { recoveryKey, isNewKey }, endsClaim: isNewKey && !staysUnseen }
  }

  /** A failure leaves a needless warning, and must not cost the answer that has the recovery key. */
  async #markSeen(key: Buffer, note: ChangeNote): Promise<void> {
    await this.#propose('key-released', unseenKeyClaim(keyId(key)), note).catch((error: unknown) => {
      if (!(error instanceof HivemindError)) throw error
    })
  }

  /** A new key that the admin may never keep. Its claim is written first, so that no voter has the key without it. */
  async #unseenKey(note: ChangeNote): Promise<Buffer> {
    const key = createKey()
    this.#checkKeyChange(note)
    const claimed = await this.#propose('key-claimed', unseenKeyClaim(keyId(key)), note)
    if (claimed.type === 'refused') throw new HivemindError({ ...claimed.error, changed: 'no' })
    return key
  }

  /**
   * Check that the log would accept a new key before it is sent to other voters, whose release may be too old for it.
   *
   * @throws {HivemindError} HIVE_UPGRADE_PENDING
   */
  #checkKeyChange(note: ChangeNote): void {
    const control = this.#options.control()
    const body = { key: '0'.repeat(32), from: presentSecretKey(control) }
    const error = precheck(control, draftOf('secret-key-changed', body, note))
    if (error !== null) throw new HivemindError(error)
  }

  /** Write to the log that another key is used from now on. @returns the key */
  async #replaceKey(note: ChangeNote, known?: Buffer): Promise<Buffer> {
    const { control } = this.#options
    const from = presentSecretKey(control())
    this.#checkKeyChange(note)
    const key = known ?? (await this.keys.create())
    if (known !== undefined && !(await this.keys.share([keyId(known)])))
      throw locked('the key did not reach a majority of the voters')
    const result = await this.#propose('secret-key-changed', { key: keyId(key), from }, note)
    if (result.type === 'refused') throw new HivemindError(result.error)
    return key
  }

  /** @throws {HivemindError} HIVE_SECRET_LOCKED */
  async #open({ id: name, version, key: id, sealed }: Secret): Promise<Buffer> {
    const { keyring } = this.#options
    if (keyring.get(id) === undefined) await this.keys.fetch([id])
    const key = keyring.get(id)
    const value = key === undefined ? null : unseal(key, sealed, { name, version })
    if (value !== null) return value
    throw locked(
      key === undefined ? `no voter has the key of ${name}` : `${name} was encrypted for a different purpose`
    )
  }

  /** Write an entry, and wait until it is applied here. */
  async #propose<Type extends keyof EntryBodies>(
    type: Type,
    body: EntryBodies[Type],
    note: ChangeNote
  ): Promise<ProposeResult> {
    const [result] = await writeAll(this.#options, [draftOf(type, body, note)])
    invariant(result !== undefined, 'one draft has one result')
    return result
  }
}

/** Whether the node on which `init` ran still votes, and was asked. If it has no key, then `init` showed none. */
const founderAnswers = ({ cluster, voters, members }: Control, unreachable: readonly NodeId[]): boolean =>
  voters.some(id => members.get(id)?.joinedAt === cluster?.createdAt && !unreachable.includes(id))

const locked = (message: string): HivemindError => new HivemindError(errorOf('HIVE_SECRET_LOCKED', message))
const denied = (message: string): HivemindError => new HivemindError(errorOf('HIVE_SECRET_DENIED', message))
const unknown = (name: string): HivemindError =>
  new HivemindError(controlErrorFrom('HIVE_SECRET_UNKNOWN', `there is no secret "${name}"`))
