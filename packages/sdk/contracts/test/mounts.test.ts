/** Goal: each mount of a service is classified in the same way for its spec and for its replicas. */
import t from 'tap'
import {
  isReplicaData,
  needsSoleWriter,
  replicaDefinition,
  replicaFields,
  replicaMounts,
  type ServiceMount,
  serviceMounts,
  serviceSpec,
  tiesToNode
} from '../src/index.ts'

const host = (source: string, readOnly = false) => ({ rights: { hostPaths: [{ source, path: '/data', readOnly }] } })
const options = (given: object, path = '/data') => ({ runtime: { mountOptions: { [path]: given } } })
const volume = (fields = {}) => ({ volumes: [{ name: 'data', path: '/data', ...fields }] })
const copy = (readOnly = false) => ({ files: [{ source: 'mount-1', path: '/data', readOnly }], filesImage: 'files' })

const CASES: ReadonlyArray<readonly [string, object, string, string[]?]> = [
  ['a volume', volume(), 'volume data alone'],
  ['a read-only volume', volume({ readOnly: true }), 'volume'],
  ['a concurrent volume', volume({ concurrent: true }), 'volume data'],
  ['a scratch volume', { ...volume(), ...options({ scratch: true }) }, 'volume scratch alone'],
  ['a host path', host('/srv/pg'), 'host-path data alone tied'],
  ['a shared host path', { ...host('/srv/pg'), ...options({ shared: true }) }, 'host-path data alone'],
  ['a concurrent host path', { ...host('/srv/pg'), ...options({ concurrent: true }) }, 'host-path data tied'],
  ['a scratch host path', { ...host('/srv/pg'), ...options({ scratch: true }) }, 'host-path scratch'],
  ['a read-only host path', host('/srv/pg', true), 'host-path'],
  ['a host path of a global service', { ...host('/srv/pg'), runtime: { global: true } }, 'host-path'],
  ...['/dev/dri', '/proc', '/sys/fs', '/run/x', '/var/run', '/var/log/app', '/etc/localtime', '/srv/a.sock'].map(
    source => [`the host path ${source}`, host(source), 'host-path'] as const
  ),
  ['the host path /runner', host('/runner'), 'host-path data alone tied'],
  ['a copy', copy(), 'copy data own'],
  ['a read-only copy', copy(true), 'copy'],
  ['a scratch copy', { ...copy(), ...options({ scratch: true }) }, 'copy scratch'],
  ['a VOLUME, however it is spelled', {}, 'image-volume data own', ['data/', '/a/../data']],
  ['a VOLUME of a job', { job: true }, 'image-volume', ['/data']],
  ['a VOLUME below a scratch path', options({ scratch: true }), 'image-volume scratch', ['/data/cache']],
  ['a VOLUME below a mount', volume(), 'volume data alone', ['/data/db']],
  ['a VOLUME with a tmpfs', { container: { tmpfs: [{ path: '/data' }] } }, '', ['/data']],
  ...['/tmp', '/run/a', '/var/run', '/var/tmp', '/var/cache/nginx', '/var/log'].map(
    path => [`the VOLUME ${path}`, {}, 'image-volume scratch', [path]] satisfies (typeof CASES)[number]
  )
]

const describe = (mount: ServiceMount): string =>
  Object.entries({
    [mount.kind]: true,
    scratch: mount.isScratch,
    data: mount.hasData,
    alone: needsSoleWriter(mount),
    tied: tiesToNode(mount),
    own: isReplicaData(mount)
  })
    .flatMap(([word, applies]) => (applies ? word : []))
    .join(' ')

function replicaOf(fields: object, isClone?: true): Parameters<typeof replicaMounts>[0] {
  const image = { sha256: '0'.repeat(64) }
  const definition = replicaDefinition({
    application: 'shop',
    service: 'web',
    revision: 'shop.web.1',
    spec: serviceSpec.parse({ image: 'app', ...fields }),
    images: { image, filesImage: image },
    secret: '',
    networks: [],
    services: [],
    volumeName: name => name,
    isClone
  })
  return { ...definition, replica: replicaFields.parse(definition['replica']) }
}

for (const [title, fields, expected, declared] of CASES) {
  t.test(`${title} counts as "${expected}"`, async t => {
    const mounts = serviceMounts(serviceSpec.parse({ image: 'app', ...fields }), declared)
    t.equal(mounts.map(describe).join(), expected)
    t.strictSame(replicaMounts(replicaOf(fields), declared), mounts)
  })
}

t.test('a host path of a clone has no data, because its writes never reach the node', async t => {
  t.strictSame(replicaMounts(replicaOf(host('/srv/pg'), true)).map(describe), ['host-path'])
})
