/**
 * Passwords for registries: a secret with what `docker login` and `podman login` write. Starts the programs that it
 * names under `credHelpers`; see https://github.com/docker/docker-credential-helpers
 */
import { userInfo } from 'node:os'
import { findProgram, run } from '@hivemind/system'
import { proxyVariables } from '@hivemind/system/outside'
import * as z from 'zod'
import { registryName } from './reference.ts'

export const REGISTRY_SECRET = 'registry-credentials'

const ANSWER_MS = 60_000

const entry = z.object({
  auth: z.base64().optional(),
  username: z.string().optional(),
  password: z.string().optional()
})
const file = z
  .object({ auths: z.record(z.string(), entry), credHelpers: z.record(z.string(), z.string()) })
  .partial()
  .refine(({ auths, credHelpers }) => (auths ?? credHelpers) !== undefined)
const printedAccount = z.object({ Username: z.string(), Secret: z.string() })

const basicAuth = (user: string, password: string): string => Buffer.from(`${user}:${password}`).toString('base64')

/**
 * A helper that the node lacks is passed over: the file may come from a laptop, and public images need no password.
 *
 * @returns `USER:PASSWORD` in base64; null if the secret has none for this registry
 */
export async function credentialsFor(registry: string, secret: string): Promise<string | null> {
  const { auths = {}, credHelpers = {} } = parseSecret(
    file,
    secret,
    `the secret ${REGISTRY_SECRET} does not have the form {"auths":{"HOST":{"username":"…","password":"…"}}}`
  )
  // Docker writes `https://index.docker.io/v1/` for Docker Hub.
  const isFor = (key: string): boolean => registryName(key.replace(/^https?:\/\/([^/]*).*$/, '$1')) === registry
  const [server = '', suffix = ''] = Object.entries(credHelpers).find(([key]) => isFor(key)) ?? []
  const program = /^[\w.-]+$/.test(suffix) ? findProgram(`docker-credential-${suffix}`) : undefined
  if (program !== undefined) return await askForPassword(program, server)
  const { auth, username, password } = Object.entries(auths).find(([key]) => isFor(key))?.[1] ?? {}
  return username && password ? basicAuth(username, password) : auth || null
}

async function askForPassword(program: string, server: string): Promise<string> {
  // A role has a home of its own, but an admin configures the helper in that of the account, as in ~/.aws.
  const env = { ...process.env, ...proxyVariables(), HOME: userInfo().homedir }
  const { stdout } = await run(program, ['get'], { input: server, env, timeoutMs: ANSWER_MS })
  const answer = parseSecret(printedAccount, stdout, `${program} did not print JSON with "Username" and "Secret"`)
  return basicAuth(answer.Username, answer.Secret)
}

/** The parser's own error is dropped, because it could quote the secret. */
function parseSecret<Schema extends z.ZodType>(schema: Schema, json: string, problem: string): z.output<Schema> {
  try {
    return schema.parse(JSON.parse(json))
  } catch {
    throw new Error(problem)
  }
}
