/** Asks another name server of the cluster whether its node is current. */
import { isIPv6 } from 'node:net'
import type { Endpoint } from '@hivemind/system'
import { CURRENT } from '../queries/status-records.ts'
import { resolverAt } from './secondaries.ts'

export async function saysCurrent({ host, port }: Endpoint, zone: string): Promise<boolean> {
  const texts = await resolverAt(`${isIPv6(host) ? `[${host}]` : host}:${port}`).resolveTxt(`_age.${zone}`)
  return texts.flat().includes(CURRENT)
}
