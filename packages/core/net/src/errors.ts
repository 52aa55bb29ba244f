/** The errors of the network. docs/errors.md is generated from this table. */
import { defineErrors, EXIT, errorFactory } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_NET_ADDRESS: {
    about: 'An address is invalid.',
    hint: 'Write host:port, [ipv6]:port or a multiaddr such as /ip4/10.0.0.1/tcp/7400.',
    exit: EXIT.usage,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_NET_LISTEN: {
    about: 'The agent cannot listen on an address of its configuration.',
    hint: 'Check whether another program uses the port, or choose another address.',
    exit: EXIT.configuration,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_NET_IDENTITY: {
    about: 'The stored identity of this node cannot be read.',
    hint: 'Restore the identity file from a backup, or join again as a new node.',
    exit: EXIT.configuration,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_NET_UNREACHABLE: {
    about: 'Nothing accepts connections at an address.',
    hint: 'Check the address, whether an agent is running there, and firewalls.',
    exit: EXIT.unreachable,
    status: 502,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_NET_TIMEOUT: {
    about: 'A peer did not answer before the deadline.',
    hint: 'Try again. If it persists, check the load and the log of that peer.',
    exit: EXIT.timeout,
    status: 504,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_NET_REFUSED: {
    about: 'A peer closed the stream without an answer.',
    hint: 'Read the log of that peer; it has the reason.',
    exit: EXIT.permission,
    status: 502,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_NET_HANDSHAKE: {
    about: 'The program at an address is not a hivemind agent, or not the expected one.',
    hint: 'Check that the address is the peer port of the agent, and that its identity did not change.',
    exit: EXIT.unreachable,
    status: 502,
    changed: 'no',
    retry: 'no'
  },
  HIVE_NET_NOT_CONNECTED: {
    about: 'There is no connection to a peer.',
    hint: 'Wait until the peer is connected again.',
    exit: EXIT.unreachable,
    status: 503,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_NET_CUT: {
    about: 'A bulk transfer was interrupted.',
    hint: 'Try again; the transfer continues after the last whole frame.',
    exit: EXIT.unreachable,
    status: 502,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_NET_UNSUPPORTED: {
    about: 'A peer runs a release that does not know a protocol.',
    hint: 'Upgrade that node: hivemind upgrade status.',
    exit: EXIT.conflict,
    status: 502,
    changed: 'no',
    retry: 'no'
  },
  HIVE_NET_FRAME_SIZE: {
    about: 'A frame is empty or larger than its protocol allows.',
    hint: 'Send less at once. If a peer sent it, check that both run compatible versions.',
    exit: EXIT.failure,
    status: 413,
    changed: 'no',
    retry: 'no'
  },
  HIVE_NET_STOPPED: {
    about: 'The network is not running.',
    hint: 'Start the agent first.',
    exit: EXIT.failure,
    status: 503,
    changed: 'no',
    retry: 'no'
  }
})

export const errorOf = errorFactory(errors)
