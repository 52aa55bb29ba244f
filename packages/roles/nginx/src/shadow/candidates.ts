/**
 * Chooses the candidates that get a shadow's copies: the instances of its target that have passed the route's test, and
 * that serve no real clients.
 */
import { lookup } from 'node:dns/promises'
import type { Endpoint } from '@hivemind/system'
import { measureInstance } from '../instances/test-request.ts'
import { endpointOf, type Instance, instanceAt } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import { refusalText } from '../routes/target-rule.ts'

export class Candidates {
  /** By the ID of an offered instance: the instance with its resolved address if it has passed, or else the reason. */
  readonly #results = new Map<string, Instance | string>()
  readonly #testing = new Set<string>()
  #offered: readonly Instance[] = []
  #real: ReadonlySet<string> = new Set()
  #refusalOf: (found: Instance) => string | null = () => null

  /**
   * Test the instances that have not passed yet. One that has passed stays, because the shadow is meant to see its
   * failures.
   *
   * @param route - with the targets of the shadow
   * @param real - instances that must get no copies
   * @param refusal - why a server that no admin has chosen must not have an address
   */
  update(
    offered: readonly Instance[],
    route: Route,
    real: readonly Instance[],
    refusal: (endpoint: Endpoint) => string | null
  ): void {
    this.#refusalOf = found => {
      const endpoint = endpointOf(found)
      const isChecked = route.targets.some(
        target =>
          target.type === 'server' &&
          target.isExempt !== true &&
          target.host === found.node &&
          target.port === endpoint.port
      )
      const problem = isChecked ? refusal(endpoint) : null
      return problem === null ? null : refusalText(problem, endpoint)
    }
    this.#offered = offered
    this.#real = new Set(real.map(({ id }) => id))
    for (const [id, result] of this.#results) {
      const isClosed = typeof result === 'object' && this.#refusalOf(result) !== null
      if (isClosed || !offered.some(one => one.id === id)) this.#results.delete(id)
    }
    for (const instance of offered) {
      const isKnown = typeof this.#results.get(instance.id) === 'object' || this.#testing.has(instance.id)
      if (!isKnown && !this.#real.has(instance.id)) void this.#test(instance, route)
    }
  }

  get usable(): readonly Instance[] {
    return this.#offered
      .map(({ id }) => this.#results.get(id))
      .filter(result => typeof result === 'object')
      .filter(({ id }) => !this.#real.has(id))
  }

  /** Why none is usable; empty if one is. */
  get problem(): string {
    if (this.usable.length > 0) return ''
    const [first] = this.#offered.filter(({ id }) => !this.#real.has(id))
    if (this.#offered.length === 0) return 'the target has no instance that passes its check'
    const result = first === undefined ? null : (this.#results.get(first.id) ?? 'it is being tested')
    return typeof result === 'string'
      ? `the candidate ${first?.id} is not ready: ${result}`
      : "the target's instances already serve real clients"
  }

  /** Test an instance. Its name is resolved only here, so that it cannot later lead to a real instance unnoticed. */
  async #test(instance: Instance, route: Route): Promise<void> {
    this.#testing.add(instance.id)
    try {
      const addresses = await lookup(endpointOf(instance).host, { all: true, order: 'ipv4first' })
      const all = addresses.map(({ address }) => instanceAt(address, instance.port, instance.node))
      const found = all.find(({ id }) => this.#real.has(id)) ?? all[0] ?? instance
      const refusal = this.#refusalOf(found)
      if (refusal === null) await measureInstance(found, route)
      this.#results.set(instance.id, refusal ?? found)
    } catch (error) {
      this.#results.set(instance.id, (error as Error).message)
    } finally {
      this.#testing.delete(instance.id)
    }
  }
}
