/** `hivemind context`: manages the remote clusters that this machine knows, and chooses the default one. */
import { EXIT } from '@hivemind/base'
import {
  changeContexts,
  contextNamed,
  defineCommand,
  destinationOf,
  dial,
  findAgent,
  forgetVoters,
  knownVoters,
  proxyOption,
  readContexts,
  usageError
} from '@hivemind/command'
import { renderTable } from '@hivemind/command/output'
import { contextUseText, reachAgent, saveContext } from '../../access/new-context.ts'

const NAME = /^[a-z0-9][a-z0-9._-]{0,62}$/i

export const contextAdd = defineCommand({
  name: 'context add',
  about: 'Add a remote cluster as a context, so that you can manage it from this machine.',
  details:
    'An admin creates the link with "hivemind person add" or "hivemind person link"; a link from "hivemind agent ' +
    `https" needs "hivemind auth login" afterwards. This machine needs no agent. The context stores the agent's ` +
    'certificate and the other voters that have an open HTTPS port; commands use those voters while the agent is ' +
    'down. If the agent answers through the proxy in HTTPS_PROXY, the context keeps using that variable.',
  examples: ["hivemind context add prod 'https://10.0.0.1:7443/#hml_ann....'"],
  operands: [
    { name: 'NAME', about: 'A name for the cluster on this machine.' },
    { name: 'LINK', about: 'The link, in quotes.' }
  ],
  options: { replace: { kind: 'flag', about: 'Replace an existing context with the same name.' } },
  async run({ operands: [name = '', link = ''], options: { replace } }, { io: { env }, globals, output, closing }) {
    if (!NAME.test(name)) throw usageError(`the name is "${name}", expected letters, digits, dots and dashes`)
    const before = readContexts(env)
    if (Object.hasOwn(before.contexts, name) && !replace)
      throw usageError(`there is already a context "${name}"`, 'Add --replace, or choose another name.')
    const { parseLoginLink } = await import('@hivemind/api/internal')
    const { signIn } = await import('../../access/sign-in.ts')
    const { login, ...agent } = parseLoginLink(link)
    const saved = await reachAgent(agent, env, globals.timeout)
    const { addr } = saved
    const client = await dial(addr, globals.timeout, { ...saved, ...proxyOption(addr, saved, env) })
    closing.push(() => client.close())
    const person = login === '' ? null : await signIn(client, login)
    const token = person === null ? {} : { token: person.token }
    const isUsed = saveContext(env, name, { ...saved, ...token })
    // The first use of a context learns its voters. If that fails, the next command does it.
    const location = findAgent({ 'data-dir': undefined, addr: undefined, context: name }, env)
    await destinationOf(location, { ...env, HIVEMIND_TOKEN: undefined }, globals.timeout).catch(() => {})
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

export const contextUse = defineCommand({
  name: 'context use',
  about: 'Set the current context, the cluster that commands use by default.',
  details: '--context, --addr, --data-dir and their environment variables take precedence.',
  examples: ['hivemind context use prod', 'hivemind context use --local'],
  operands: [{ name: 'NAME', about: 'Name of the context.', optional: true }],
  options: { local: { kind: 'flag', about: 'Use the agent of this machine again.' } },
  async run({ operands: [name], options: { local } }, { io: { env }, output }) {
    if (local === (name !== undefined)) throw usageError('expected the name of a context, or --local')
    const current = name === undefined ? null : contextNamed(env, name).name
    changeContexts(env, ({ contexts }) => ({ current, contexts }))
    output.show({
      kind: 'ContextUsed',
      item: { name: current },
      text: () => `commands use ${current ?? 'the agent of this machine'}`
    })
    return EXIT.ok
  }
})

export const contextList = defineCommand({
  name: 'context list',
  about: 'List the remote clusters that this machine knows.',
  examples: ['hivemind context list'],
  operands: [],
  options: {},
  async run(_given, { io: { env }, output }) {
    const { readAccessToken } = await import('@hivemind/api/internal')
    const { current, contexts } = readContexts(env)
    const items = Object.entries(contexts).map(([name, { addr, token = '' }]) => ({
      name,
      addr,
      token: readAccessToken(token)?.name ?? null,
      current: name === current,
      voters: knownVoters(env, contextNamed(env, name)).voters.map(voter => voter.addr)
    }))
    output.show({
      kind: 'ContextList',
      items,
      text: style =>
        renderTable(
          {
            columns: ['', 'NAME', 'ADDRESS', 'TOKEN', 'VOTERS'].map(title => ({ title })),
            rows: items.map(({ name, addr, token, current, voters }) => [
              current ? '*' : '',
              name,
              addr,
              token ?? '-',
              String(voters.length)
            ]),
            empty: 'no contexts; add one with: hivemind context add NAME LINK'
          },
          style
        )
    })
    return EXIT.ok
  }
})

export const contextRemove = defineCommand({
  name: 'context remove',
  about: 'Remove a context and its stored access token.',
  details: 'The token stays valid until it expires or is revoked: hivemind access-token revoke.',
  examples: ['hivemind context remove prod'],
  operands: [{ name: 'NAME', about: 'Name of the context.' }],
  options: {},
  async run({ operands: [name = ''] }, { io: { env }, output }) {
    contextNamed(env, name)
    changeContexts(env, ({ current, contexts: { [name]: _removed, ...contexts } }) => ({
      current: current === name ? null : current,
      contexts
    }))
    forgetVoters(env, name)
    output.show({ kind: 'ContextRemoved', item: { name }, text: () => `removed ${name}` })
    return EXIT.ok
  }
})
