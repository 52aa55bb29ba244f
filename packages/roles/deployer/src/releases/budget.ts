/**
 * What releases may use of the log. A cluster has at most 1,000 secrets of 16 MiB together, and 256 images; other
 * roles need some of them too. Pure.
 */
import { appOfImage } from '@hivemind/contracts'
import { type Revision, revisionName } from '../kinds.ts'

export interface Budget {
  readonly revisions: number
  readonly secrets: number
  readonly secretBytes: number
  readonly images: number
}

const MIB = 1_048_576

/** An order that needs more is refused. `image import` and `apply` limit the images themselves. */
export const BUDGET: Budget = { revisions: 5_000, secrets: 800, secretBytes: 9 * MIB, images: Infinity }
/** Earlier releases are kept only up to this, so that they leave room for the next. */
export const HISTORY_BUDGET: Budget = { revisions: 2_500, secrets: 500, secretBytes: 5 * MIB, images: 160 }

const WORDS: Readonly<Record<keyof Budget, string>> =
  { revisions: 'revisions of services', secrets: 'secrets', secretBytes: 'bytes of secrets', images: 'images' }

/** Counts once what revisions share. */
export class Usage {
  readonly #revisions = new Set<string>()
  readonly #secrets = new Set<string>()
  readonly #images = new Set<string>()
  #secretBytes = 0

  add (revisions: Iterable<Revision>): this {
    for (const revision of revisions) {
      const { secret, secretBytes, images } = revision
      this.#revisions.add(revisionName(revision))
      for (const name of Object.keys(images)) if (appOfImage(name) !== undefined) this.#images.add(name)
      if (secret === '' || this.#secrets.has(secret)) continue
      this.#secrets.add(secret)
      this.#secretBytes += secretBytes
    }
    return this
  }

  get amounts (): Budget {
    const [revisions, secrets, images] = [this.#revisions.size, this.#secrets.size, this.#images.size]
    return { revisions, secrets, secretBytes: this.#secretBytes, images }
  }

  /**
   * @param before - amounts that are not held against it unless they have grown
   * @returns what there is too much of; null for nothing
   */
  excess (budget: Budget, before: Budget): string | null {
    const { amounts } = this
    const name = (Object.keys(WORDS) as Array<keyof Budget>)
      .find(name => amounts[name] > Math.max(budget[name], before[name]))
    return name === undefined ? null : `${amounts[name]} ${WORDS[name]}, and at most ${budget[name]} are possible`
  }
}
