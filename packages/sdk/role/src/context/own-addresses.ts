/** `context.addresses`: where other nodes reach this one, for a role that need not watch all members for that. */
import { addressesOf } from '../state/services.ts'

/** Name of the request to the agent, which answers with the addresses of its member. */
export const ADDRESSES_REQUEST = 'addresses'

export const makeAddresses = (request: (name: string, input: unknown) => Promise<unknown>) =>
  async (): Promise<readonly string[]> => addressesOf({ addresses: await request(ADDRESSES_REQUEST, null) as string[] })
