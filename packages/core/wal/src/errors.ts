/**
 * Errors of the write-ahead log.
 *
 * Pure. docs/errors.md is generated from this table.
 */
import { defineErrors, EXIT, errorFactory } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_WAL_FAILED: {
    about: 'Writing or syncing the log failed, so the state of the disk is unknown.',
    hint: 'Check the disk (dmesg, SMART), then restart the agent.',
    exit: EXIT.failure,
    status: 500,
    changed: 'unknown',
    retry: 'no'
  },
  HIVE_WAL_FULL: {
    about: 'The disk is full, so the log cannot grow. Nothing was written.',
    hint: 'Free space on the disk of the data directory. The agent then continues by itself; retry the call.',
    exit: EXIT.failure,
    status: 507,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_WAL_COMPACTED: {
    about: 'The requested entries are older than the first stored one.',
    hint: 'Use a snapshot of the applied state, or ask a node that keeps a longer history.',
    exit: EXIT.notFound,
    status: 410,
    changed: 'no',
    retry: 'no'
  },
  HIVE_WAL_DAMAGED: {
    about: 'Stored entries do not match their checksum or chain hash.',
    hint: 'Restart the agent: it repairs its log from other nodes. Then replace the disk.',
    exit: EXIT.failure,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_WAL_ORDER: {
    about: 'A batch does not continue the log.',
    hint: 'Report this bug: a batch must follow the last entry, or truncate first.',
    exit: EXIT.failure,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_WAL_LIMIT: {
    about: 'An entry, a vote or a batch is larger than the log format allows.',
    hint: 'Make it smaller. docs/internals/wal-format.md lists the limits.',
    exit: EXIT.usage,
    status: 413,
    changed: 'no',
    retry: 'no'
  },
  HIVE_WAL_FOREIGN: {
    about: 'The log belongs to another node.',
    hint: 'Use the data directory of this node. Never copy a log from one node to another.',
    exit: EXIT.configuration,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_WAL_VERSION: {
    about: 'A segment of the log has a format version that this release cannot read.',
    hint: 'Use the release that wrote it, or a newer one.',
    exit: EXIT.configuration,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_WAL_CLOSED: {
    about: 'The log is closed.',
    hint: 'Open it again.',
    exit: EXIT.failure,
    status: 503,
    changed: 'no',
    retry: 'no'
  }
})

export const errorOf = errorFactory(errors)
