/** Pulls from a real registry, with each of its ways to let clients in and to send layers. */
import { sign, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { createReadStream, existsSync, mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type RequestListener, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { imageNameOf } from '@hivemind/contracts'
import { run } from '@hivemind/system'
import t, { type Test } from 'tap'
import { pullImage, type RegistryAccess } from '../../../src/hypervisor/images/registry/client.ts'
import { ManifestCache } from '../../../src/hypervisor/images/registry/manifest-cache.ts'
import { parseReference } from '../../../src/hypervisor/images/registry/reference.ts'
import { assemble } from '../../../src/hypervisor/images/sources/assemble.ts'
import type { Image } from '../../../src/shared/image.ts'
import { CountingProxy } from '../../support/counting-proxy.ts'
import { BASE_BYTES, digestOf, MB, OciLayout, randomLayer } from '../../support/oci-layout.ts'
import { HTPASSWD, lacksForRegistry, push, startRegistry } from '../../support/registry.ts'
import { tarArchive } from '../../support/tar-archive.ts'
import { StoreNode } from './image-node.ts'

const skip = lacksForRegistry()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const directory = t.testdir({})
const { signal } = new AbortController()
const images: Image[] = []
const layout = new OciLayout(join(directory, 'layout'))
const open = await startRegistry(directory)
t.teardown(open.stop)

const small = randomLayer('small', 1_000)
const smallImage = layout.tag('small', layout.image([small], { Cmd: ['/small'] }))
await push(`oci:${layout.path}:small`, open, 'team/app:small')

const key = join(directory, 'key.pem')
const certificate = join(directory, 'certificate.pem')
await run('openssl', [
  'req',
  '-x509',
  '-newkey',
  'ec',
  '-pkeyopt',
  'ec_paramgen_curve:P-256',
  '-noenc',
  '-keyout',
  key,
  '-out',
  certificate,
  '-subj',
  '/CN=registry',
  '-addext',
  'subjectAltName=IP:127.0.0.1'
])
writeFileSync(join(directory, 'htpasswd'), HTPASSWD)
const BASIC = { htpasswd: { realm: 'test', path: join(directory, 'htpasswd') } }
const account = (text: string) => ({ credentials: async () => btoa(text) })

const manifests = new ManifestCache()
let nodes = 0
const newNode = (): StoreNode => new StoreNode(`N${nodes++}`, directory, images)

interface How extends Partial<RegistryAccess> {
  readonly node?: StoreNode
  readonly bytesMax?: number
}

async function pull(
  { port }: { readonly port: number },
  name: string,
  { node = newNode(), bytesMax = 1e9, ...more }: How = {}
): Promise<Image> {
  const access = { plainHttp: true, credentials: async () => null, ...more }
  const request = { reference: parseReference(`127.0.0.1:${port}/${name}`), access, manifests, bytesMax }
  return {
    id: name,
    name,
    ...(await node.store.make(
      async tools => await pullImage(request, tools),
      signal,
      () => {}
    ))
  }
}

async function serve(t: Test, answer: RequestListener): Promise<{ readonly port: number; readonly url: string }> {
  const server = createServer(answer).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return { port, url: `http://127.0.0.1:${port}` }
}

async function registryWith(t: Test, settings: Readonly<Record<string, object>>) {
  const registry = await startRegistry(directory, settings)
  t.teardown(registry.stop)
  return registry
}

void t.test('an image is the same by tag, by digest, in the format of Docker and with zstd', async t => {
  const node = newNode()
  const image = await pull(open, 'team/app:small', { node })
  t.equal(image.source, `127.0.0.1:${open.port}/team/app:small@${smallImage.digest}`)
  const { layers = [], config } = await node.store.get(image.sha256, signal)
  t.same(
    layers.map(({ path }) => readFileSync(path)),
    [small]
  )
  t.same(config, { config: { Cmd: ['/small'] } })
  await push(`oci:${layout.path}:small`, open, 'docker:latest', '--format=v2s2')
  // From a layer that the registry has, skopeo would keep the compression.
  await run('skopeo', [
    '--insecure-policy',
    'copy',
    '--dest-compress-format=zstd',
    `oci:${layout.path}:small`,
    `oci:${directory}/zstd:one`
  ])
  await push(`oci:${directory}/zstd:one`, open, 'zstd:latest', '--preserve-digests')
  t.match((await run('skopeo', ['inspect', '--raw', `oci:${directory}/zstd:one`])).stdout, /tar\+zstd/)
  for (const name of [`team/app@${smallImage.digest}`, `team/app:gone@${smallImage.digest}`, 'zstd'])
    t.equal((await pull(open, name)).sha256, image.sha256, name)
  t.same((await pull(open, 'docker')).layers, image.layers)
})

void t.test('a node takes its own platform from an index, and refuses an image for another', async t => {
  const foreign = layout.tag('foreign', layout.image([randomLayer('foreign', 10)], {}, 's390x'))
  const index = layout.tag('both', layout.index([foreign, smallImage]))
  for (const tag of ['foreign', 'both']) await push(`oci:${layout.path}:${tag}`, open, `team/app:${tag}`, '--all')
  t.match(await pull(open, 'team/app:both'), { layers: [digestOf(small).slice(7, 19)], source: index.digest })
  await t.rejects(pull(open, 'team/app:foreign'), { message: /is for linux\/s390x, but this node is linux/ })
})

void t.test('a deployer gets a layer by its hash only from an image of its own applications', async t => {
  const logged: Image[] = []
  const node = new StoreNode('scoped', directory, logged)
  const image = await pull(open, 'team/app:small', { node })
  const unsent = (): never => {
    throw new Error('it must send the layer')
  }
  const parts = { config: { rootfs: { diff_ids: [digestOf(small)] } }, layers: [unsent] }
  const scope = { apps: ['shop'], hosts: [], grants: [], memoryMiB: 1, diskMiB: 1 }
  const caller = { author: 'token:ci@a', isAdmin: false, scope }
  const make = async (): Promise<unknown> =>
    await node.store.make(
      async tools => await assemble(parts, 1e9, tools),
      signal,
      () => {},
      caller
    )
  logged.push({ ...image, name: imageNameOf('bank', image.sha256) }, { ...image, name: 'imported' })
  await t.rejects(make(), /must send the layer/)
  logged.push({ ...image, name: imageNameOf('shop', image.sha256) })
  await t.resolves(make())
})

void t.test('a private authority and plain HTTP each need their setting', async t => {
  const registry = await registryWith(t, { http: { tls: { certificate, key } } })
  await t.rejects(pull(registry, 'team/app:small', { plainHttp: false }), { message: /self.signed.*"caFile"/ })
  await t.resolves(pull(registry, 'team/app:small', { plainHttp: false, ca: [readFileSync(certificate, 'utf8')] }))
  await t.rejects(pull(open, 'team/app:small', { plainHttp: false }), {
    message: /does not support HTTPS.*"plainHttp"/
  })
})

void t.test('a password goes to the registry, and not to the storage to which that redirects', async t => {
  const seen: unknown[] = []
  const storage = await serve(t, ({ url = '', headers }, response) => {
    seen.push(headers.authorization)
    createReadStream(join(directory, 'storage', url)).pipe(response)
  })
  const middleware = { storage: [{ name: 'redirect', options: { baseurl: storage.url } }] }
  const registry = await registryWith(t, { auth: BASIC, middleware })
  await t.rejects(pull(registry, 'team/app:small'), { message: /401.*needs an account in the secret/ })
  await t.rejects(pull(registry, 'team/app:small', account('ann:wrong')), {
    message: /401.*is wrong or has no read access/
  })
  await pull(registry, 'team/app:small', account('ann:secret'))
  t.same(seen, [undefined, undefined], 'the configuration and the layer')
  const encrypted = await registryWith(t, { middleware, http: { tls: { certificate, key } } })
  const ca = [readFileSync(certificate, 'utf8')]
  await t.rejects(pull(encrypted, 'team/app:small', { plainHttp: false, ca }), { message: /which is not HTTPS/ })
})

/** See https://distribution.github.io/distribution/spec/auth/jwt/ */
function tokenFor(audience: string | null, repository: string | undefined): string {
  const now = Math.floor(Date.now() / 1_000)
  const signed = [
    { alg: 'ES256', typ: 'JWT', x5c: [new X509Certificate(readFileSync(certificate)).raw.toString('base64')] },
    {
      iss: 'test',
      aud: audience,
      nbf: now - 60,
      exp: now + 3_600,
      access: [{ type: 'repository', name: repository, actions: ['pull'] }]
    }
  ]
    .map(part => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  const signature = sign('sha256', Buffer.from(signed), { key: readFileSync(key), dsaEncoding: 'ieee-p1363' })
  return `${signed}.${signature.toString('base64url')}`
}

void t.test('a token opens public images for everybody, and private ones for an account', async t => {
  const realm = await serve(t, ({ url = '', headers: { authorization } }, response) => {
    const { searchParams } = new URL(url, 'http://realm')
    const [, repository] = searchParams.get('scope')?.split(':') ?? []
    const isAllowed = repository === 'docker' || authorization === `Basic ${btoa('ann:secret')}`
    response.end(JSON.stringify({ token: tokenFor(searchParams.get('service'), isAllowed ? repository : 'none') }))
  })
  const token = { realm: `${realm.url}/token`, service: 'a, registry', issuer: 'test', rootcertbundle: certificate }
  const registry = await registryWith(t, { auth: { token } })
  await t.resolves(pull(registry, 'docker'))
  await t.rejects(pull(registry, 'team/app:small'), { message: /does not exist, or needs an account/ })
  await t.resolves(pull(registry, 'team/app:small', account('ann:secret')))
})

/** Pass requests on to the open registry. @param isCut - whether only half of the answer arrives */
const relay =
  (isCut: (asked: IncomingMessage) => boolean): RequestListener =>
  (asked, answer) => {
    const cuts = isCut(asked)
    const { url: path, method, headers } = asked
    request(
      { host: '127.0.0.1', port: open.port, path, method, headers },
      found =>
        void buffer(found).then(body => {
          answer.writeHead(found.statusCode ?? 500, found.headers)
          if (cuts) answer.write(body.subarray(0, body.length >> 1), () => answer.destroy())
          else answer.end(body)
        })
    ).end()
  }

void t.test('a pull outlasts a 503, a lost connection and a 429, and waits as long as it is told', async t => {
  const times: number[] = []
  const faults: RequestListener[] = [
    (_, answer) => answer.writeHead(429, { 'retry-after': '2' }).end(),
    (_, answer) => answer.writeHead(503).end(),
    (_, answer) => answer.destroy()
  ]
  const front = await serve(t, (asked, answer) => {
    times.push(performance.now())
    const respond = faults.shift() ?? relay(() => false)
    respond(asked, answer)
  })
  t.match(await pull(front, 'team/app:small'), { source: smallImage.digest })
  const [first = 0, second = 0] = times
  t.ok(second - first > 1_900)
})

for (const knowsRanges of [true, false]) {
  void t.test(`a cut download goes on at a server that ${knowsRanges ? 'knows' : 'ignores'} ranges`, async t => {
    const hasRange: boolean[] = []
    const front = await serve(
      t,
      relay(({ headers }) => {
        hasRange.push(headers.range !== undefined)
        if (!knowsRanges) delete headers.range
        return hasRange.length % 2 === 1
      })
    )
    t.match(await pull(front, 'team/app:small'), { source: smallImage.digest })
    t.equal(hasRange.length, 6, 'the manifest, the configuration and the layer, twice each')
    t.same(hasRange.slice(0, 4), [false, false, false, true])
  })
}

void t.test('a failure that lasts says whether a later pull may work', async t => {
  const table = [
    [503, '', 5, 'yes'],
    [429, '3600', 1, 'yes'],
    [403, '', 1, undefined]
  ] as const
  for (const [status, wait, attempts, retry] of table) {
    let requests = 0
    const front = await serve(t, (_, answer) => answer.writeHead(status, { 'retry-after': wait }).end(`${++requests}`))
    const advice: unknown = await pull(front, 'app').catch(error => error.details?.retry)
    t.strictSame([requests, advice], [attempts, retry], String(status))
  }
})

void t.test('a known manifest costs only a HEAD, until its tag moves or the caller may not read it', async t => {
  const methods: unknown[] = []
  const front = await serve(
    t,
    relay(({ method, url = '' }) => {
      if (url.includes('/manifests/')) methods.push(method)
      return false
    })
  )
  await push(`oci:${layout.path}:both`, open, 'moving:latest', '--all')
  t.same(await pull(front, 'moving'), await pull(front, 'moving'))
  t.same(methods, ['GET', 'GET', 'HEAD', 'HEAD'])
  await push(`oci:${layout.path}:small`, open, 'moving:latest')
  t.match(await pull(front, 'moving'), { source: smallImage.digest })
  const closed = await registryWith(t, { auth: BASIC })
  await pull(closed, 'moving', account('ann:secret'))
  await t.rejects(pull(closed, 'moving'), /needs an account/)
})

void t.test('what goes wrong is said, and leaves no image', async t => {
  const node = newNode()
  await t.rejects(pull(open, 'team/app:none', { node }), { message: /there is no image .*team\/app:none: .*404/ })
  const busy = await serve(t, (_, response) => response.writeHead(429, { 'retry-after': '60' }).end())
  await t.rejects(pull(busy, 'app', { node }), { message: /429: too many requests; try again in 60 s/ })
  const liar = await serve(t, (_, response) => response.end('{}'))
  await t.rejects(pull(liar, `app@${smallImage.digest}`, { node }), { message: /has a different hash/ })
  const bomb = tarArchive([{ type: 'file', name: 'zeros', text: Buffer.alloc(20 * MB) }])
  layout.tag('bomb', layout.image([bomb]))
  await push(`oci:${layout.path}:bomb`, open, 'bomb:latest')
  await t.rejects(pull(open, 'bomb', { node, bytesMax: MB }), {
    message: /larger than the hypervisor role's "imageMaxMiB"/
  })
  const stored = (digest: string): string =>
    join(directory, 'storage/docker/registry/v2/blobs/sha256', digest.slice(7, 9), digest.slice(7), 'data')
  const {
    layers: [{ digest }]
  } = (await (
    await fetch(`http://127.0.0.1:${open.port}/v2/bomb/manifests/latest`, {
      headers: { accept: smallImage.mediaType }
    })
  ).json()) as { readonly layers: [{ readonly digest: string }] }
  writeFileSync(stored(digest), small)
  await t.rejects(pull(open, 'bomb', { node }), { message: /a layer is damaged/ })
  t.same(readdirSync(join(directory, node.id, 'images'), { recursive: true }), ['layers'])
})

void t.test('a new version moves only its new layer, and layers stay as long as an image has them', async t => {
  const base = randomLayer('base', BASE_BYTES)
  for (const tag of ['v1', 'v2']) {
    layout.tag(tag, layout.image([base, randomLayer('app', MB)]))
    await push(`oci:${layout.path}:${tag}`, open, `large:${tag}`)
  }
  const first = newNode()
  const second = newNode()
  const third = newNode()
  await first.transfer.serve('127.0.0.1', 0)
  t.teardown(() => first.transfer.close())
  for (const node of [second, third]) node.peers.push(first)
  const registry = new CountingProxy(() => open.port)
  const link = new CountingProxy(() => first.transfer.port)
  await registry.listen()
  first.proxy = await link.listen()
  const moved: Record<string, number> = {}
  for (const name of ['large:v1', 'large:v2']) {
    moved[`pull ${name}`] = await registry.during(async () => images.push(await pull(registry, name, { node: first })))
    moved[`send ${name}`] = await link.during(async () => await second.store.get(name, signal))
  }
  moved['pull on another node'] = await registry.during(async () => await pull(registry, 'large:v2', { node: third }))
  t.comment(JSON.stringify(moved))
  t.same(
    Object.values(moved).map(bytes => bytes > BASE_BYTES),
    [true, true, false, false, false]
  )
  t.ok(
    Object.values(moved)
      .slice(2)
      .every(bytes => bytes < 1.1 * MB)
  )

  const old = await second.store.get('large:v1', signal)
  const current = await second.store.get('large:v2', signal)
  const files = [old, current].map(({ layers = [] }) => layers.flatMap(({ path, unpacked }) => [path, unpacked]))
  for (const { unpacked } of [...(old.layers ?? []), ...(current.layers ?? [])])
    mkdirSync(unpacked, { recursive: true })
  images.length = 0
  writeFileSync(join(directory, second.id, 'disks/image.json'), current.sha256)
  for (const path of [old.path, current.path, ...files.flat()]) utimesSync(path, 0, 0)
  await second.store.tend(signal)
  t.same(
    files.map(paths => paths.map(existsSync)),
    [
      [true, true, false, false],
      [true, true, true, true]
    ]
  )
})
