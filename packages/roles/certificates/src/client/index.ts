/** What the command line must know of this role: it creates the secrets of its ACME account, keys and orders. */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  generatedSecrets: /^certificates\.(account$|key\.|order\.)/
}
