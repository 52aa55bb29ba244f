/** Errors of facts that a node wants to publish. Pure. */
import { defineErrors, EXIT, errorFactory } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_FEED_FACT: {
    about: 'A published fact has an invalid name, or its name or value is too long.',
    hint: 'Publish a smaller value. The message shows the actual size and the limit.',
    exit: EXIT.failure,
    status: 400,
    changed: 'no',
    retry: 'no'
  },
  HIVE_FEED_FULL: {
    about: 'A node exceeds the limit on the number or total size of its facts.',
    hint: 'Delete facts that are not needed. Keep larger data in a store, and publish its name as a fact.',
    exit: EXIT.failure,
    status: 413,
    changed: 'no',
    retry: 'no'
  }
})

export const errorOf = errorFactory(errors)
