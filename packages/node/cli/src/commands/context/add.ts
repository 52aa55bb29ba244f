/** `hivemind context add NAME LINK`. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { EXIT } from '@hivemind/base'
import {
  changeContexts, defaultDataDir, defineCommand, dial, type Environment, readContexts, type SavedContext, usageError
} from '@hivemind/command'
import { signIn } from '../../agent/sign-in.ts'

const NAME = /^[a-z0-9][a-z0-9._-]{0,62}$/i

export const contextAdd = defineCommand({
  name: 'context add',
  about: 'Add a cluster elsewhere, so that commands on this machine can reach it.',
  details: 'An admin makes the link with "hivemind person add" or "hivemind person link"; one from "hivemind agent ' +
    'https" needs "hivemind auth login" afterwards. This machine needs no agent. It keeps the certificate of the ' +
    'agent, and from then on accepts no other.',
  examples: ['hivemind context add prod \'https://10.0.0.1:7443/#hml_ann....\''],
  operands: [
    { name: 'NAME', about: 'A name for the cluster on this machine.' },
    { name: 'LINK', about: 'The link, in quotes.' }
  ],
  options: { replace: { kind: 'flag', about: 'Replace the context of that name.' } },
  async run ({ operands: [name = '', link = ''], options: { replace } }, { io: { env }, globals, output, closing }) {
    if (!NAME.test(name)) throw usageError(`the name is "${name}", expected letters, digits, dots and dashes`)
    const before = readContexts(env)
    if (Object.hasOwn(before.contexts, name) && !replace)
      throw usageError(`there is already a context "${name}"`, 'Add --replace, or choose another name.')
    const { parseLoginLink, pinnedCertificate, urlOf } = await import('@hivemind/api')
    const { host, port, pin, login } = parseLoginLink(link)
    const addr = urlOf({ host, port })
    const saved: SavedContext =
      { addr, ...pin === '' ? {} : { certificate: await pinnedCertificate(host, port, pin) } }
    const client = await dial(addr, globals.timeout, saved)
    closing.push(() => client.close())
    const person = login === '' ? null : await signIn(client, login)
    if (person === null) await client.call('livez')
    const token = person === null ? {} : { token: person.token }
    const isUsed = saveContext(env, name, { ...saved, ...token })
    const next = contextUseText(name, isUsed)
    output.show({
      kind: 'ContextAdded',
      item: { name, addr, current: isUsed, person: person?.person ?? null, permission: person?.permission ?? null },
      text: () =>
        `added ${name}, ${addr}${person === null ? '' : `, as ${person.person}, ${person.permission}`}; ${next}`
    })
    return EXIT.ok
  }
})

/** @returns whether commands use it by default. A machine with an agent of its own goes on with that. */
export function saveContext (env: Environment, name: string, saved: SavedContext): boolean {
  const current = readContexts(env).current ?? (existsSync(join(defaultDataDir(env), 'agent.json')) ? null : name)
  changeContexts(env, ({ contexts }) => ({ current, contexts: { ...contexts, [name]: saved } }))
  return current === name
}

export const contextUseText = (name: string, isUsed: boolean): string =>
  isUsed ? 'commands use it now' : `use it with --context ${name}, or: hivemind context use ${name}`
