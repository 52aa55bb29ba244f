/** Passwords for registries: a secret with what `docker login` and `podman login` write. Pure. */
import * as z from 'zod'
import { registryName } from './reference.ts'

export const REGISTRY_SECRET = 'registry-credentials'

const entry = z.object({
  auth: z.base64().optional(),
  username: z.string().optional(),
  password: z.string().optional()
})
const file = z.object({ auths: z.record(z.string(), entry) })

/** @returns `USER:PASSWORD` in base64; null if the secret has none for this registry */
export function credentialsFor (registry: string, secret: string): string | null {
  // Docker writes `https://index.docker.io/v1/` for its own.
  const isFor = (key: string): boolean => registryName(key.replace(/^https?:\/\/([^/]*).*$/, '$1')) === registry
  const { auth, username, password } = Object.entries(readAuths(secret)).find(([key]) => isFor(key))?.[1] ?? {}
  if (username && password) return Buffer.from(`${username}:${password}`).toString('base64')
  return auth || null
}

function readAuths (secret: string): z.output<typeof file>['auths'] {
  try { return file.parse(JSON.parse(secret)).auths } catch {
    // The error of a parser quotes its input.
    throw new Error(`the secret ${REGISTRY_SECRET} is not like {"auths":{"HOST":{"username":"…","password":"…"}}}`)
  }
}
