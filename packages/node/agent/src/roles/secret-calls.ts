/** Requests of roles about secrets, which a voter answers. */
import type { AskVoter } from '../secrets/voter-requests.ts'
import type { RoleSecretsNeeds } from './role-secrets.ts'

/** The longest time that a role waits for a secret. */
const SECRET_MS = 10_000

export const secretCalls = (ask: AskVoter): Pick<RoleSecretsNeeds, 'readSecret' | 'writeSecret'> => ({
  readSecret: async request => await ask('read', request, SECRET_MS),
  writeSecret: async request => await ask('write', request, SECRET_MS)
})
