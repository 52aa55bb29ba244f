/** The errors of `restic restore`, in the words of 0.14 and 0.18, count only if all of them are damage. */

import { APPLICATION_TAG, volumeDefinition } from '@hivemind/contracts'
import * as fc from 'fast-check'
import t from 'tap'
import { RestoreErrors } from '../../../src/hypervisor/backups/restore-errors.ts'
import { hypervisorProblems } from '../../../src/hypervisor/problems.ts'
import { restoreVm } from '../../../src/shared/vm.ts'

const WRONG = 'ciphertext verification failed'
const DAMAGE = [
  WRONG,
  `decrypting blob <data/eb699b4f> from 223742e4 failed: ${WRONG}`,
  'StreamPack: ReadFull: unexpected EOF',
  'ReadFull(<data/223742e430>): file is too short',
  'StreamPack: open /r/data/22/2237: no such file or directory',
  'ReadFull(<data/223742e430>): The specified key does not exist.'
]
const OTHERS = [
  'StreamPack: Get "http://127.0.0.1:1/b": dial tcp 127.0.0.1:1: connect: connection refused',
  'StreamPack: Get "http://127.0.0.1:1/b": unexpected EOF',
  'StreamPack: Access Denied.',
  'StreamPack: The specified bucket does not exist',
  'write /target/b: no space left on device',
  'ReadFull(<data/223742e430>): circuit breaker open for file <data/223742e430>'
]
const RETRY = 'Load(<data/223742e430>, 44, 749040) failed: file is too short\n'

function read(errors: readonly string[], end = `Fatal: There were ${errors.length} errors\n\n`, pieceBytes = 64) {
  const stderr = Buffer.from(errors.map(error => `ignoring error for ${error}\n`).join(RETRY) + end, 'latin1')
  const reader = new RestoreErrors('/target')
  for (let at = 0; at < stderr.length; at += pieceBytes) reader.write(stderr.subarray(at, at + pieceBytes))
  return reader.damaged
}

const path = fc
  .array(fc.constantFrom('a', ' ', ': ', '\n', '\r', '\xff', '/b', WRONG, 'StreamPack: '), { minLength: 1 })
  .map(pieces => `/d${pieces.join('')}`)

t.test('each damaged file is found, whatever its name is', async t => {
  const errors = fc.array(fc.tuple(path, fc.constantFrom(...DAMAGE)), { minLength: 1 })
  await t.resolves(
    fc.assert(
      fc.property(errors, fc.integer({ min: 1, max: 500 }), (all, pieceBytes) => {
        const found =
          read(
            all.map(one => one.join(': ')),
            undefined,
            pieceBytes
          )?.flat() ?? []
        return all.every(([name]) => found.includes(name))
      }),
      { seed: 1 }
    )
  )
})

t.test('one outage or full disk among the damage spoils the result, whatever its file is called', async t => {
  await t.resolves(
    fc.assert(
      fc.property(
        path,
        fc.constantFrom(...OTHERS),
        (name, cause) => read([`${name}: ${cause}`, `/a: ${WRONG}`]) === undefined
      ),
      { seed: 1 }
    )
  )
})

t.test('there is no result unless restic ends with the same count', async t => {
  for (const end of ['', 'Unknown blob 4af01706\n', 'Fatal: There were 2 errors\n'])
    t.equal(read([`/a: ${WRONG}`], end), undefined)
})

t.test('the other names of a file that was never created are lost too', async t => {
  const later = ['/a: UtimesNano', '/a: lchown /target/a', '/b: CreateHardlink: link /target/a /target/b'].map(
    error => `${error}: no such file or directory`
  )
  t.strictSame(read([`/a: ${WRONG}`, ...later]), [['/a'], ['/b']])
  t.equal(read(later), undefined)
})

t.test('the remedy of a restore that keeps failing is the command that gives it up', async t => {
  const name = 'volume.shop_data.new-1'
  const definition = { ...volumeDefinition(), installed: true, replaces: { set: '1', at: 1, name: 'volume.shop_data' } }
  const vm = { ...restoreVm('V', name, definition), tags: { [APPLICATION_TAG]: 'shop' } }
  const [problem] = hypervisorProblems([{ name, vm, shouldRun: false, failure: 'it is damaged' }], new Map(), 'a')
  t.match(problem?.remedy, /To give it up: hivemind app restore shop --volume data --cancel\. /)
})
