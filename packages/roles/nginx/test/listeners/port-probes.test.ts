/** The probes of a balancer's own ports, against the real nginx. */
import t from 'tap'
import { probePorts } from '../../src/program/port-probes.ts'
import { createDefaultCertificate } from '../../src/secrets/https.ts'
import { ADDRESS, unusedPort } from '../cluster.ts'
import { Nginx, skip } from '../nginx.ts'

const endpoints = async (): Promise<readonly string[]> => [`${ADDRESS}:${await unusedPort()}`]

for (const proxyProtocol of [false, true]) {
  t.test(`only a running nginx passes, ${proxyProtocol ? 'with' : 'without'} the PROXY protocol`, { skip }, async t => {
    const tls = { listen: await endpoints(), port: 443 }
    const settings = { listen: await endpoints(), grpcListen: await endpoints(), tls, proxyProtocol }
    const nginx = new Nginx({ ...settings, trustedProxies: ['127.0.0.0/8'] })
    process.chdir(nginx.directory)
    createDefaultCertificate()
    await nginx.start([])
    t.equal(await probePorts(settings, []), '')
    const { id, port } = await nginx.serve('other')
    t.equal(await probePorts({ ...settings, listen: [id] }, []), `another program answers on port ${port}`)
    await nginx.stop()
    t.match(await probePorts(settings, []), /\(ECONNREFUSED\): its workers .* have exited$/)
    t.equal(nginx.output, '')
  })
}
