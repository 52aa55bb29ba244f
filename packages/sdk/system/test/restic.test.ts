/** How restic is started. A script stands in for it here, so that a broken guard could not reach any address. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { restic, resticMessages } from '../src/restic.ts'

const directory = t.testdir()
process.env['PATH'] = `${directory}:${process.env['PATH']}`
const install = (script: string): void =>
  writeFileSync(join(directory, 'restic'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })

const keys = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'hidden-key' }
const access = { repository: 's3:http://127.0.0.1/bucket', password: 'hidden-password', keys }

t.test('restic is not started for S3 without both keys, or for another cloud', async t => {
  install(`touch ${directory}/started`)
  for (const lacking of [{}, { AWS_ACCESS_KEY_ID: 'id' }, { ...keys, AWS_ACCESS_KEY_ID: ' ' }])
    await t.rejects(restic({ ...access, keys: lacking }, ['init']), /on S3 needs AWS_/)
  await t.rejects(restic({ ...access, repository: 'gs:bucket:/' }, ['init']), /a repository is s3:/)
  t.notOk(existsSync(join(directory, 'started')))
})

t.test('restic gets secrets only as variables, and no variable that would run a program', async t => {
  install('echo "$*/$RESTIC_PASSWORD/$AWS_SECRET_ACCESS_KEY/$RESTIC_PASSWORD_COMMAND"')
  const printed = await restic({ ...access, keys: { ...keys, RESTIC_PASSWORD_COMMAND: 'true' } }, ['init'])
  t.equal(printed, '--no-cache init/hidden-password/hidden-key/\n')
})

t.test('restic is killed if it ignores the interrupt', async t => {
  install('trap "" INT; echo \'{"ready":true}\'; exec sleep 3600')
  const stop = new AbortController()
  await t.rejects(
    resticMessages(access, [], () => stop.abort(new Error('called off')), stop),
    /called off/
  )
})

t.test('an error that restic has wrapped in JSON is shown as its text', async t => {
  const message = 'repository is already locked by PID 7\nthe `unlock` command can be used to remove stale locks'
  install(`cat >&2 <<'END'\n${JSON.stringify({ message_type: 'exit_error', code: 11, message })}\nEND\nexit 11`)
  await t.rejects(restic(access, ['backup']), { message: /30 minutes\): repository is already locked by PID 7$/ })
})

t.test('restic keeps its cache during a boot, and gets none of an earlier boot', async t => {
  const cacheDir = t.testdir({ 'boot-earlier': { index: '' }, repository: { index: '' } })
  install('ls "$2"; touch "$2/index"')
  t.equal(await restic(access, ['snapshots'], { cacheDir }), '')
  t.equal(await restic(access, ['snapshots'], { cacheDir }), 'index\n')
  t.equal(readdirSync(cacheDir).length, 1)
})
