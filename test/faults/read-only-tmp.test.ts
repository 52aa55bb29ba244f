/**
 * Goal: nothing needs a writable /tmp. Method: an agent and commands in a mount namespace where /tmp is read-only, with
 * data and a home directory in a file system of their own.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Image, imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { Cleanup, Site } from '../rig/index.ts'

const MEGABYTES = 128
const READ_ONLY = 'mount --bind /tmp /tmp && mount -o remount,bind,ro /tmp && exec "$0" "$@"'
const cleanup = new Cleanup()
t.teardown(() => cleanup.run())

const skip = imagesUnavailable('ext4')

t.test('an agent, its roles and all commands work with a read-only /tmp', { skip }, async t => {
  const image = new Image(cleanup, 'ext4', MEGABYTES)
  const at = (name: string): string => join(image.path, name)
  const prefix = ['unshare', '--mount', '--propagation', 'slave', 'sh', '-c', READ_ONLY]
  const site = new Site({ t, cleanup, env: { HOME: image.path }, each: name => ({ dataDir: at(name), prefix }) })
  mkdirSync(at('a'), { mode: 0o700 })
  await site.init('a')
  const hivemind = async (...words: readonly string[]): Promise<string> =>
    await site.a.run(words, { prefix, env: { HOME: image.path } })
  await hivemind('log', 'append', '--type', 'test.event', '1')
  await hivemind('role', 'scaffold', 'pages', '--dir', at('pages'))
  await hivemind('role', 'test', at('pages'))
  await hivemind('role', 'enable', at('pages'), '--timeout', '60s')
  await hivemind('backup', 'save', at('x.hivebak'))
  t.match(await hivemind('backup', 'verify', at('x.hivebak')), /the backup works/)
  await hivemind('agent', 'stop')
})
