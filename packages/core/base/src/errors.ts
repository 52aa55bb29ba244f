/**
 * Errors that several packages share.
 *
 * Pure.
 */
import { defineErrors, EXIT } from './error.ts'

export const errors = defineErrors({
  HIVE_TIMEOUT: {
    about: 'The deadline passed before an answer arrived. A write may still take effect.',
    hint: 'Use a longer --timeout. Repeat a write only if it is harmless for it to take effect twice.',
    exit: EXIT.timeout,
    status: 504,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_BUSY: {
    about: 'Too many requests are waiting at the agent or the leader.',
    hint:
      'Try again in a moment, with fewer concurrent calls. If this persists, look for a slow disk or a missing ' +
      'voter.',
    exit: EXIT.failure,
    status: 429,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_EVENT_TOO_COMPLEX: {
    about:
      'The payload of an event has too many different keys, too many objects and lists, or a key that is too long.',
    hint: 'Send a large map as a list of objects with the same keys, or split the event.',
    exit: EXIT.usage,
    status: 413,
    changed: 'no',
    retry: 'no'
  },
  HIVE_LOSS_REFUSED: {
    about:
      'The change would take away data, events, a protection or a secret, and the request does not name that loss.',
    hint: 'If you mean this, name each loss in accept. On the command line, --accept needs release 0.1.9 or later.',
    exit: EXIT.conflict,
    status: 409,
    changed: 'no',
    retry: 'no'
  },
  HIVE_LOW_SPACE: {
    about:
      'No majority of the voters has enough disk space. The cluster refuses events, and also resources and keys ' +
      'written by operators, custom roles or non-voting nodes.',
    hint: 'Free some space on the disks of these voters, and try again a few seconds later.',
    exit: EXIT.failure,
    status: 507,
    changed: 'no',
    retry: 'no'
  },
  HIVE_SELECTOR: {
    about: 'The selector is invalid.',
    hint: 'Use key=value, key!=value, key or !key, separated by commas.',
    exit: EXIT.usage,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_TUNNEL_CUT: {
    about: 'The connection for exec, run, cp or forward closed before the command finished.',
    hint: 'Check the network, and that the token is still valid: hivemind auth whoami.',
    exit: EXIT.unreachable,
    status: 502,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_AGENT_STOPPING: {
    about: 'The agent is shutting down and accepts no new calls.',
    hint: 'Try again after the agent has restarted, or use another member.',
    exit: EXIT.unreachable,
    status: 503,
    changed: 'no',
    retry: 'yes'
  }
})
