/** A call that the gate has let in, with what it has taken from its caller's share. */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'

/** Gives back a part of a share, or ends a watch. It may be called again. */
export type Release = () => void

export class Admission {
  readonly #take: (bytes: number) => Release
  readonly #releases: Release[]
  #works = 0
  #hasEnded = false

  /** @param take - counts more input for the caller */
  constructor(endCall: Release, take: (bytes: number) => Release) {
    this.#releases = [endCall]
    this.#take = take
  }

  /** Count more memory for this call. @throws {HivemindError} HIVE_BUSY */
  hold(bytes: number): void {
    this.#releases.push(this.#take(bytes))
  }

  /** Keep the call counted while its input is in use, even if its client has left by then. */
  async during<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#hasEnded) throw new HivemindError(errorOf('HIVE_CANCELLED', 'the client has left', { changed: 'no' }))
    this.#works++
    try {
      return await work()
    } finally {
      this.#works--
      this.#releaseIfOver()
    }
  }

  /** The call was answered, or its client has left. */
  end(): void {
    this.#hasEnded = true
    this.#releaseIfOver()
  }

  #releaseIfOver(): void {
    if (this.#hasEnded && this.#works === 0) for (const release of this.#releases.splice(0)) release()
  }
}
