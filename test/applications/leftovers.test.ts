/**
 * Goal: the commands that a revocation lists remove what the token has left, and a removed hypervisor keeps nothing but
 * its data. Method: two real agents, of which one runs the containers, and the commands as they are printed.
 *
 * Roles: deployer, hypervisor.
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { commandLineOf } from '@hivemind/system'
import t from 'tap'
import { type CommandResult, enterOwnNetwork, expectOk, isAlive, run, runSystem, until } from '../rig/index.ts'
import { appSite, appsUnavailable, containersOf } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const { network } = site

const file = site.path('compose.yaml')
const env = { ...site.commandEnv, HOME: site.path('runner'), HIVEMIND_TOKEN: '' }

const withToken = async (line: string, input = ''): Promise<CommandResult> =>
  expectOk(await run(line.split(' '), undefined, { env, input }))
const inside = async (script: string): Promise<string> => await site.a.run('app exec shop web -- sh -c', script)
const commandsIn = ({ stderr }: CommandResult): string[] => stderr.match(/(?<=^ {2}hivemind ).*/gm) ?? []

/** @returns an archive whose file `/origin` has that name */
function packImage(name: string): string {
  mkdirSync(site.path(`${name}/bin`), { recursive: true })
  copyFileSync('/bin/busybox', site.path(`${name}/bin/sh`))
  site.write(`${name}/origin`, name)
  runSystem('tar', '-C', site.path(name), '-cf', site.path(`${name}.tar`), '.')
  return site.path(`${name}.tar`)
}

const useImage = (image: string): void =>
  writeFileSync(
    file,
    `name: shop
services:
  web:
    image: ${image}
    command: [sh, -c, sleep 9999]
    stop_grace_period: 1s
    environment: { API: "\${API:-ours}", KEY: "\${KEY:?}" }
    volumes: [data:/data]
volumes:
  data: { x-hivemind: { size: 64M } }
`
  )

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  await site.a.run('role enable hypervisor --on b')
  await site.a.run(`image import clean ${packImage('clean')}`)
  useImage('clean')
  await site.a.run('app env set shop KEY --yes', { input: 'first' })
  await site.a.run(`apply -f ${file} --yes`)
  await inside('echo orders > /data/file')
})

t.test('the commands that a revocation lists remove what the token has left', async t => {
  const body = { on: true, listen: `${network.ip('a')}:7443` }
  const {
    item: { url, pin }
  } = await site.a.client.call('https-set', { body })
  mkdirSync(env.HOME)
  env.HIVEMIND_TOKEN = (await site.a.run('access-token create ci --permission admin')).trim()
  await withToken(`context add ci ${url}/#${pin}`)
  await withToken('access-token create spare')
  await withToken(`image import other ${packImage('other')}`)
  useImage('other')
  await withToken(`apply -f ${file} --yes`)
  await withToken('app env set shop API', 'theirs')
  await withToken('app env set shop KEY', 'leaked')
  await withToken(`app cp shop ${file} web:/copied`)
  await withToken('app run shop web --detach -- sh -c sleep\t9999')
  const observe = 'echo $(cat /origin) $API $KEY $(ls / | grep copied)'
  t.equal(await inside(observe), 'other theirs leaked copied\n')

  const commands = commandsIn(expectOk(await site.a.try('access-token revoke ci')))
  t.strictSame(commands, [
    'access-token revoke spare',
    'app cancel shop web 1',
    'apply --pull -p shop',
    ...['API', 'KEY'].map(name => `app env unset shop ${name} || hivemind app env set shop ${name}`),
    'app restart shop',
    'image remove other'
  ])
  t.notMatch((await site.try('problems')).stdout, /token/, 'a revocation raises no alarm')
  useImage('clean')
  for (const command of commands) {
    const [first = '', second] = command.split(' || hivemind ')
    if (second === undefined) await site.a.run(first.startsWith('apply') ? `${first} -f ${file}` : first)
    else await site.a.run(first).catch(async () => expectOk(await site.a.try(second, { input: 'fresh' })))
  }
  t.equal(await inside(observe), 'clean fresh fresh\n', 'a variable that is in use gets a new value')
  t.equal(containersOf(site, 'b').length, 1)
})

t.test('the listed command also removes variables that are named like options', async t => {
  env.HIVEMIND_TOKEN = (await site.a.run('access-token create odd --permission operator')).trim()
  for (const name of ['--help', '--dry-run']) await withToken(`app env set blog -- ${name}`, 'theirs')
  t.match(await site.a.run('app env list blog'), '--help')
  const commands = commandsIn(expectOk(await site.a.try('access-token revoke odd')))
  for (const command of commands.filter(one => one.includes('blog'))) await site.a.run(command)
  t.strictSame((await site.a.json('app env list blog')).items, [])
})

t.test('the removal of a person names the tokens of setup', async t => {
  await site.a.run('person add ann --permission admin')
  await site.a.run('access-token create setup-ann-laptop-3f9c --permission admin')
  t.strictSame(commandsIn(expectOk(await site.a.try('person remove ann'))), [
    'access-token revoke setup-ann-laptop-3f9c',
    'app restart shop'
  ])
})

t.test('a removed hypervisor ends its programs and loses the transfer key, and its data can return', async t => {
  const programs = (): string[] => network.processesOf('b').map(pid => commandLineOf(pid)[0] ?? '')
  const keyVersion = async (): Promise<number | undefined> =>
    (await site.a.client.call('secret-list')).items.find(({ name }) => name === 'placement.transfer')?.version
  t.match(programs().join(), 'dnsmasq')
  t.equal(await keyVersion(), 1)
  // The removal may cut its start short.
  await site.a.run('app run shop web --detach -- sh -c', 'sleep 9999')
  t.match(expectOk(await site.a.try('node remove b --force --reason sold --yes')).stderr, 'any replicas on b shut down')
  await until('the end of its agent', async () => !isAlive(site.b.pid))
  t.strictSame(containersOf(site, 'b'), [])
  await until('the end of its resolver and its tunnel', async () => programs().length === 0)
  const onHost = (...words: string[]): string =>
    execFileSync('env', [...network.prefix('b'), ...words], { encoding: 'utf8' })
  t.notMatch(onHost('ip', '-brief', 'link'), /^h[gn]/m)
  t.notMatch(onHost('nft', 'list', 'tables'), /hivemind-hn/)
  await until('a new transfer key', async () => (await keyVersion()) === 2)

  await site.b.run('agent reset --yes')
  await site.join('b', 'a')
  await site.a.run('node add b --role hypervisor')
  t.equal(await until('the service', async () => await inside('cat /data/file')), 'orders\n')
})
