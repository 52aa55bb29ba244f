/** Errors of reading YAML and Compose files. */
import { defineErrors, EXIT } from '@hivemind/base'

export const errors = defineErrors({
  HIVE_FILE_REFUSED: {
    about: 'A YAML or Compose file cannot be read, or asks for something that hivemind cannot do.',
    hint:
      'Change the lines listed in the message. For the allowed keys, see docs/reference/compose.md (Compose files) ' +
      'or docs/how-to/configuration.md (hivemind.yaml).',
    exit: EXIT.usage,
    status: 400,
    changed: 'no',
    retry: 'no'
  }
})
