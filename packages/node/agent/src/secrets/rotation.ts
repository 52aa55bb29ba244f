/**
 * The second half of a rotation: encrypts all secrets with the present key. If the voter that began it fails, the
 * leader finishes it.
 *
 * The leader finishes only rotations to a key that the admin had before the rotation began. Finishing any other would
 * leave no secret that a known recovery key opens. Such a key is marked by claiming a unique key in the log, because
 * all releases understand that entry.
 */
import type { NodeId } from '@hivemind/base'
import { type Control, type Draft, presentSecretKey, rotationClaim, unseenKeyClaim } from '@hivemind/control'
import { type ChangeNote, draftOf } from '../calls/drafts.ts'
import { seal, unseal } from './cipher.ts'
import type { KeyExchangeOptions } from './key-exchange.ts'
import { type LogWriter, writeAll } from './writes.ts'

export interface RotationOptions extends LogWriter, Pick<KeyExchangeOptions, 'self' | 'control' | 'keyring'> {
  readonly leader: () => NodeId | null
}

/** How long the leader leaves a rotation to the voter that began it, and its pause between attempts. */
const RESUME_MS = 5_000
/** Encrypted values in one request to the leader. */
const BATCH_CHARACTERS = 256 * 1024

type Claim = ReturnType<typeof rotationClaim>
const isClaimed = ({ keys }: Pick<Control, 'keys'>, { key, holder }: Claim): boolean => keys.get(key)?.holder === holder

export class Rotation {
  readonly #options: RotationOptions
  #timer: NodeJS.Timeout | null = null
  #stopped = false

  constructor(options: RotationOptions) {
    this.#options = options
  }

  /** Look for an unfinished rotation, after each change of the state. */
  reconcile(): void {
    const { control, self } = this.#options
    const { voters, secretKeys } = control()
    if (this.#stopped || this.#timer !== null || secretKeys.size === 0 || !voters.includes(self)) return
    if (!isClaimed(control(), rotationClaim(presentSecretKey(control())))) return
    this.#timer = setTimeout(() => void this.#resume(), RESUME_MS).unref()
  }

  stop(): void {
    this.#stopped = true
    if (this.#timer !== null) clearTimeout(this.#timer)
  }

  async #resume(): Promise<void> {
    const { control, leader, self } = this.#options
    const key = presentSecretKey(control())
    if (leader() === self && isClaimed(control(), rotationClaim(key)))
      await this.finish(key, { actor: 'voter', reason: 'an interrupted rotation is finished' })
    this.#timer = null
    this.reconcile()
  }

  /** Encrypt with a key, as far as the old ones are here and the leader accepts it. */
  async finish(keyId: string, note: ChangeNote): Promise<void> {
    const { control } = this.#options
    const unseen = [...control().keys.keys()].flatMap(key => /^unseen-([0-9a-f]{32})$/.exec(key)?.[1] ?? [])
    const claims = [
      ...[...control().secretKeys.keys()].map(rotationClaim),
      ...unseen.filter(id => id !== keyId).map(unseenKeyClaim)
    ]
    for (const batch of this.#batches(keyId, note)) {
      const results = await writeAll(this.#options, batch)
      if (results.some(result => result.type === 'refused' && result.error.code !== 'HIVE_SECRET_CHANGED')) return
    }
    const { secretKeys } = control()
    const releases = claims
      .filter(claim => isClaimed(control(), claim))
      .map(claim => draftOf('key-released', claim, note))
    if (secretKeys.size === 1 && secretKeys.has(keyId) && releases.length > 0) await writeAll(this.#options, releases)
  }

  *#batches(id: string, note: ChangeNote): Generator<readonly Draft[], void, void> {
    const { control, keyring } = this.#options
    const key = keyring.get(id)
    if (key === undefined) return
    let [batch, characters]: [Draft[], number] = [[], 0]
    for (const { id: name, version, key: oldId, sealed } of [...control().secrets.values()]) {
      const old = oldId === id ? undefined : keyring.get(oldId)
      const value = old === undefined ? null : unseal(old, sealed, { name, version })
      if (value === null) continue
      const body = { name, version, key: id, sealed: seal(key, value, { name, version }) }
      batch.push(draftOf('secret-resealed', body, note))
      characters += sealed.length
      if (characters < BATCH_CHARACTERS) continue
      yield batch
      ;[batch, characters] = [[], 0]
    }
    if (batch.length > 0) yield batch
  }
}
