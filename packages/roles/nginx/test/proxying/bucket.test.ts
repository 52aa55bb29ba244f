/** Requests to buckets, as nginx signs and sends them. */
import t from 'tap'
import { FILES } from '../../src/files.ts'
import { isProxied, poolNameOf } from '../../src/routes/target.ts'
import { parseBucketKeys } from '../../src/secrets/bucket-keys.ts'
import { Nginx, route, skip } from '../nginx.ts'

t.test('an invalid secret is named without its keys', async t => {
  const keys = { accessKeyId: 'A', secretAccessKey: 'hidden' }
  t.same(parseBucketKeys(JSON.stringify({ 'x.test': keys })), { 'x.test': { ...keys, region: 'us-east-1' } })
  for (const text of ['hidden', JSON.stringify(keys), JSON.stringify({ 'x.test': { ...keys, region: 'hidden!' } })])
    t.throws(() => parseBucketKeys(text), /^(?!.*hidden).*secret bucket-keys: /, text)
})

// "Signature Calculations for the Authorization Header", examples of the Amazon S3 API reference.
const EXAMPLES = [
  ['lifecycle=', 'fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543'],
  ['max-keys=2&prefix=J', '34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7']
]
const signatures = `
  server {
    listen unix:signatures.sock;
    set $hive_route "";
    location / { content_by_lua_block {
      ngx.print(require('bucket').authorization({
        accessKeyId = 'AKIAIOSFODNN7EXAMPLE', secretAccessKey = 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY',
        region = 'us-east-1'
      }, 'GET', 'examplebucket.s3.amazonaws.com', '/', ngx.var.args, '20130524T000000Z'))
    } }
  }
`

t.test('objects of private buckets are asked for with a signature', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  const to = 'bucket:http://store.test:81/shop'
  const routes = [route('x.test', '/', to), route('cached.test', '/', to, { cache: '1h' })]
  await nginx.start(routes, signatures)
  for (const [query, signature] of EXAMPLES) {
    const { text } = await nginx.ask('', `/?${query}`, { socket: 'signatures.sock' })
    t.match(text, new RegExp(`^AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/.*Signature=${signature}$`))
  }
  const store = await nginx.serve('store', ({ method, url, headers }, answer) => {
    const host = headers['x-forwarded-host'] ?? headers.host
    answer.end(`${method} ${url} ${host} ${headers.authorization?.slice(0, 40) ?? 'unsigned'}`)
  })
  await nginx.putInstances({ [poolNameOf(routes[0]?.targets.filter(isProxied) ?? [])]: [store] })
  const path = '/a%20b+c/%C3%A9%252e?list-type=2'
  t.equal((await nginx.ask('x.test', path)).text, 'GET /shop/a%20b%2Bc/%C3%A9%252e?list-type=2 store.test:81 unsigned')
  const keys = JSON.stringify({ 'store.test:81': { accessKeyId: 'KEY', secretAccessKey: 'x', region: 'r' } })
  await nginx.ask('', '/bucket-keys', { socket: FILES.control, method: 'PUT', body: keys })
  const headers = { authorization: 'of the client' }
  const signed = 'GET /shop/a%20b%2Bc/%C3%A9%252e store.test:81 AWS4-HMAC-SHA256 Credential=KEY/'
  t.ok((await nginx.ask('x.test', path, { headers })).text.startsWith(signed))
})
