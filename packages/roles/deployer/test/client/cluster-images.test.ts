/** What a user is told about the image of a service. */
import { HivemindError } from '@hivemind/base'
import { serviceSpec, UNKNOWN_IMAGE } from '@hivemind/contracts'
import t from 'tap'
import { errorOfService, grantHint } from '../../src/client/images/cluster-images.ts'
import { ProjectImages, unservedImages } from '../../src/client/images/project-images.ts'

t.test('the grant is named only to a token that lacks it, for a name that an import can have', async t => {
  for (const name of ['box', 'box@sha256:00']) t.match(grantHint(name, { grants: [] }), /^If box is .*--grant images/)
  for (const name of ['box:1', 'team/box']) t.equal(grantHint(name, { grants: [] }), undefined)
  t.equal(grantHint('box', { grants: ['images'] }), undefined)
  t.equal(grantHint('box', undefined), undefined)
})

t.test('a refusal names the service and its image, and advises another image if the processor differs', async t => {
  for (const [message, hint, issue] of [
    ['any words', /^Use an image for the nodes' CPU architecture/, { field: 'architecture', text: 'any words' }],
    ['the disk is full', /^Make room/]
  ] as const) {
    const error = new HivemindError({ code: 'HIVE_ROLE_DECLINED', message, hint: 'Make room.', issue } as never)
    t.match(errorOfService(error, 'web', 'box:1'), { message: `service web, image box:1: ${message}`, hint })
  }
})

t.test('the note about an unused platform names the processor that is used, if that is known', async t => {
  const image = { kind: 'pull', reference: 'box:1', platforms: [{ architecture: 'amd46' }] }
  const services = [{ name: 'web', image, pack: [], spec: serviceSpec.parse({ image: UNKNOWN_IMAGE }) }]
  const project = { directory: '.', files: [], privateFiles: [], services } as never
  const notes = (...chosen: Array<[string, string]>) => new ProjectImages(project, new Map(), [], new Map(chosen)).notes
  const start = 'the "platform" of web is not used: its image is for'
  t.strictSame(notes(['web', 'amd64']), [`${start} amd64, the processor of its nodes`])
  t.strictSame(notes(), [`${start} the processor of its nodes`])
})

t.test('an image may be lost only if a service waits for it, and none runs with it', async t => {
  const service = (image: string, ready: number, wanted: number, state = 'starting') =>
    ({ image, ready, wanted, state }) as Parameters<typeof unservedImages>[0][number]
  t.strictSame(
    unservedImages([
      service('down', 0, 1),
      service('down', 1, 1, 'finished'),
      service('stopped', 0, 0),
      service('shared', 0, 1),
      service('shared', 1, 2)
    ]),
    ['down']
  )
})
