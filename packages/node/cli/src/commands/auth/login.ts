/** `hivemind auth login` and `hivemind auth logout`. */
import { parseLoginLink, readAccessToken, readLogin } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import { type Context, defineCommand, keepToken, usageError } from '@hivemind/command'
import { readSecretValue } from '@hivemind/command/input'
import { signIn, signOn } from '../../agent/sign-in.ts'

export const authLogin = defineCommand({
  name: 'auth login',
  about: 'Sign in to an agent with a login link or an access token.',
  details: 'Commands on a node that does not vote may then change the cluster, and those in a context work at all. ' +
    'Without a link, a token is read from --file, from stdin, or from a prompt that does not show it. It is kept in ' +
    '~/.hivemind for this agent. Whoever controls this machine can read it, so sign out when you are done.',
  examples: [
    'hivemind auth login \'https://10.0.0.1:7443/#hml_ann....\'', 'hivemind auth login --sso',
    'hivemind auth login', 'hivemind auth login --file token'
  ],
  operands: [{ name: 'LINK', about: 'A login link, in quotes: hivemind person link NAME.', optional: true }],
  options: {
    file: { kind: 'text', short: 'f', value: 'FILE', about: 'File with an access token; - for stdin.' },
    sso: { kind: 'flag', about: 'Sign in at the OpenID provider of the cluster.' }
  },
  async run ({ operands: [link], options: { file, sso } }, context) {
    const { location, io: { env }, output } = context
    if (sso && (link !== undefined || file !== undefined)) throw usageError('--sso needs neither a link nor a file')
    const token = sso
      ? await signOn(context)
      : link === undefined ? await readToken(context, file) : await tokenFor(context, link)
    keepToken(location, token, env)
    const name = readAccessToken(token)?.name ?? ''
    const text = `signed in to ${location.addr} with the token ${name}`
    output.show({ kind: 'TokenKept', item: { name, addr: location.addr }, text: () => text })
    return EXIT.ok
  }
})

async function readToken (context: Context, file: string | undefined): Promise<string> {
  const token = (await readSecretValue(context, file, 'the token')).toString().trim()
  if (readAccessToken(token) !== null) return token
  throw usageError('this is no access token: it starts with hma_', 'Copy the whole token again.')
}

/** The agent is the one that the command is about: a link only brings the login. */
async function tokenFor (context: Context, link: string): Promise<string> {
  const login = readLogin(link) === null ? parseLoginLink(link).login : link.trim()
  return (await signIn(await context.client(), login)).token
}

export const authLogout = defineCommand({
  name: 'auth logout',
  about: 'Forget the access token for this agent. To end its use everywhere, revoke it.',
  examples: ['hivemind auth logout'],
  operands: [],
  options: {},
  async run (_given, context) {
    const had = keepToken(context.location, null, context.io.env)
    const text = had ? 'signed out' : 'there was no token for this agent'
    context.output.show({ kind: 'TokenForgotten', item: { forgotten: had }, text: () => text })
    return EXIT.ok
  }
})
