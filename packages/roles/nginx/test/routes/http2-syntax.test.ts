import t from 'tap'
import { hasHttp2Directive } from '../../src/nginx/config-test.ts'
import { renderConfig } from '../../src/nginx/config-text.ts'

const SETTINGS = {
  listen: ['80'],
  grpcListen: ['81'],
  user: null,
  lua: 'lua',
  cacheMiB: 1,
  trustedProxies: [],
  proxyProtocol: false,
  loopName: 'test'
}

t.test('each version of nginx gets the form of http2 that it takes without a warning', async t => {
  const linesFor = (version: string): string | undefined =>
    renderConfig([], { ...SETTINGS, hasHttp2Directive: hasHttp2Directive(`nginx version: nginx/${version}\n`) })
      .text.match(/(listen.*)?http2 .*/g)
      ?.join()
  for (const version of ['1.9.15', '1.22.1', '1.25.0']) t.equal(linesFor(version), 'listen 81 http2 default_server;')
  for (const version of ['1.25.1', '1.26.3 (Debian)', '2.0.0']) t.equal(linesFor(version), 'http2 on;,http2 on;')
})
