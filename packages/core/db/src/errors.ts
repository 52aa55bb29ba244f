/** Errors of the database. */
import { defineErrors, EXIT, errorFactory } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_DB_LOCKED: {
    about: 'Another process is using the database of this data directory.',
    hint: 'Stop the other agent with hivemind agent stop, or choose another --data-dir.',
    exit: EXIT.conflict,
    status: 409,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_DB_OPEN: {
    about: 'The database cannot be opened, or moved aside to create a new one.',
    hint: 'Check owner, mode and free space of the data directory. You can delete the database: it is rebuilt.',
    exit: EXIT.failure,
    status: 500,
    changed: 'no',
    retry: 'no'
  },
  HIVE_DB_FULL: {
    about: 'The disk is full, so the database cannot be written.',
    hint: 'Free space on the disk of the data directory. The agent then continues by itself.',
    exit: EXIT.failure,
    status: 507,
    changed: 'no',
    retry: 'yes'
  },
  HIVE_DB_FAILED: {
    about: 'Reading or writing the database failed.',
    hint: 'Check the disk (dmesg, df), then restart the agent. The agent rebuilds the database.',
    exit: EXIT.failure,
    status: 500,
    changed: 'unknown',
    retry: 'yes'
  },
  HIVE_DB_TOO_LARGE: {
    about: 'A snapshot or a value is larger than the database allows.',
    hint: 'Report this bug with the sizes in the message.',
    exit: EXIT.failure,
    status: 413,
    changed: 'no',
    retry: 'no'
  }
})

export const errorOf = errorFactory(errors)
