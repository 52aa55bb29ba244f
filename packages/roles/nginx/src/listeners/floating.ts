/** Whether the setting `address` is a floating address. One that is removed stays so, or nothing could be loaded. */
import { existsSync, readFileSync } from 'node:fs'
import { FILES } from '../nginx/files.ts'
import { serverId } from '../routes/target.ts'
import { singleAddress } from './ports.ts'
import { canonicalAddress, ownAddresses } from './sockets.ts'

export class FloatingAddress {
  /** The address that was floating at the last plan; null for none, and undefined before the first plan. */
  #known: string | null | undefined
  /** Why no client reaches nginx; empty if all is well. */
  problem = ''

  /** @param port - that for HTTP */
  isFloating (address: string | undefined, port: number, floating: readonly string[]): boolean {
    const host = singleAddress(address)
    const isListed = floating.some(one => canonicalAddress(one) === host)
    const isRemoved = host !== null && !isListed &&
      (this.#known === undefined ? wasLoadedAsFloating(host, port) : this.#known === host)
    this.#known = isListed || isRemoved ? host : null
    this.problem = isRemoved && !ownAddresses().includes(host)
      ? `the setting "address" is ${host}, which is no floating address any more` : ''
    return isListed || isRemoved
  }
}

/** By the configuration of an earlier process: it serves the address, and has a wildcard for it. */
function wasLoadedAsFloating (host: string, port: number): boolean {
  const text = existsSync(FILES.config) ? readFileSync(FILES.config, 'utf8') : ''
  return text.includes(`listen ${serverId({ host, port })} default_server`) &&
    ['0.0.0.0', '[::]'].some(wildcard => text.includes(`listen ${wildcard}:${port};`))
}
