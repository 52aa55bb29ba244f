/** The kernel's nftables and WireGuard. */
import assert from 'node:assert/strict'
import { ADDRESS } from '../harness/images.ts'
import type { Machine } from '../harness/machine.ts'
import type { Part } from '../harness/scenario.ts'
import { CURL, exec, type, writePage } from './shop.ts'

const SECOND_ADDRESS = '10.1.0.2'

export async function checkFirewall(machine: Machine): Promise<void> {
  const web = await exec(machine, 'hostname -i')
  assert.equal(await exec(machine, `wget -qO- http://${ADDRESS}:8081/hostname`), 'box', 'a published port is open')
  assert.match(await exec(machine, 'nslookup -type=a web'), new RegExp(`^Address: ${web}$`, 'm'))
  const connect = `nc -w 2 ${web} 80 < /dev/null && echo open || echo closed`
  assert.equal(await exec(machine, connect), 'open')
  assert.equal(await machine.hivemind('vm', 'exec', 'box', '--', 'sh', '-c', connect), 'closed', 'from another network')
}

/** A second node, in a network namespace of the machine, has no replica. So its balancer needs the tunnel. */
export const tunnel: Part = async machine => {
  const bytes = 1_000_000
  await writePage(machine, 'far')
  await exec(machine, `head -c ${bytes} /dev/zero > /data/large`)
  await machine.run(
    `ip netns add b; ip link add to-b up type veth peer name eth0 netns b
    ip address add 10.1.0.1/24 dev to-b; ip -n b address add ${SECOND_ADDRESS}/24 dev eth0
    ip -n b link set lo up; ip -n b link set eth0 up; ip -n b route add default via 10.1.0.1
    ip route replace 10.1.0.0/24 dev to-b src ${ADDRESS}
    cat > token; nsenter --net=/run/netns/b hivemind join ${ADDRESS}:7400 --token-file token --timeout 5m \\
      --name b --data-dir /srv/b --listen ${SECOND_ADDRESS}:7400`,
    await type(machine, 'join-token create')
  )
  const get = `${CURL.join(' ')} http://${SECOND_ADDRESS}`
  await machine.run(`until ${get}/page; do sleep 3; done`)
  assert.equal(await machine.run(`${get}/large | wc -c`), String(bytes))
  const [device, , , sent] = (await machine.run('wg show all transfer')).split('\t')
  assert.ok(Number(sent) > bytes, `the tunnel has sent ${sent} bytes`)
  assert.equal(
    JSON.parse(await machine.run(`ip -json -details link show ${device}`))[0].linkinfo.info_kind,
    'wireguard'
  )
  await machine.run('hivemind leave --yes --data-dir /srv/b --timeout 5m')
}
