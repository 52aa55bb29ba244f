/** The rules that a node needs in ufw; docs/reference/ports.md explains the ports. Pure. */
import { AGENT_PORT, TRANSFER_PORT, TUNNEL_PORT } from '../machine/reachability.ts'
import { quoted } from '../machine/ssh.ts'

export const API_PORT = 7443
export const WEB_PORTS: readonly number[] = [80, 443]
/** The ports between members: for agents, and for the hypervisors' images, live migration, VXLAN and WireGuard. */
export const MEMBER_PORTS = { tcp: `${AGENT_PORT},${TRANSFER_PORT},49152:49215`, udp: `4789,${TUNNEL_PORT}` } as const

/** Steps that open the cluster's ports to other members. ufw skips a rule that it has. */
export const admitMembers = (addresses: readonly string[]): string[] =>
  addresses.flatMap(address =>
    Object.entries(MEMBER_PORTS).map(
      ([protocol, ports]) => `open_port proto ${protocol} from ${quoted(address)} to any port ${ports} comment hivemind`
    )
  )

export const ADMIT_APPLICATIONS: readonly string[] = [
  ...WEB_PORTS.map(port => `open_port ${port}/tcp`),
  'admit_guests_to_ufw'
]
