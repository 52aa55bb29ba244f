export * from './backoff.ts'
export * from './conventions/address-attempt.ts'
export * from './conventions/closed-tags.ts'
export * from './conventions/command-names.ts'
export * from './conventions/events.ts'
export * from './conventions/join-token-id.ts'
export * from './conventions/lite-socket.ts'
export * from './conventions/losses.ts'
export { MALLOC_SETTINGS } from './conventions/malloc.ts'
export * from './conventions/node-schedule.ts'
export * from './conventions/producer-token.ts'
export * from './conventions/release-reasons.ts'
export * from './conventions/secret-values.ts'
export * from './conventions/token-scope.ts'
export * from './conventions/warnings.ts'
export * from './error.ts'
export { errors as sharedErrors } from './errors.ts'
export * from './hash.ts'
export * from './ids.ts'
export {
  canonicalIp,
  type HostPort,
  ipFamily,
  parseHost,
  parseHostPort,
  parsePeerAddress,
  parsePort,
  sourceOf,
  withPort
} from './input/address.ts'
export { type AddressRange, containsRange, hostBitsFlaw, parseRange } from './input/address-range.ts'
export { escapeControls } from './input/control-characters.ts'
export { didYouMean, distance, nearest } from './input/did-you-mean.ts'
export { failureLine } from './input/failure-line.ts'
export { GrowingBuffer } from './input/growing-buffer.ts'
export { NAMES, type NameForm, parseDomainName, parseName } from './input/name.ts'
export { parseCount, parseDuration, parseSize } from './input/quantity.ts'
export { type ColumnNames, parseTable, type Table, type TableRow } from './input/table.ts'
export { decodeText, encodingOf } from './input/text.ts'
export { usualKey } from './input/unique-key.ts'
export * from './invariant.ts'
export { isNestedTooDeeply, parseBoundedJson } from './json/depth.ts'
export { cutField, excessError, measureJson, splitList } from './json/scanner.ts'
export { checkParsed, parseJson, parseJsonSteps } from './json/strict-parser.ts'
export { valueFlaw } from './json/values.ts'
export * from './limits.ts'
export * from './prng.ts'
export * from './problems.ts'
export * from './rate-limit.ts'
export * from './selector.ts'
export * from './shares.ts'
export * from './size-text.ts'
export * from './version.ts'
