/**
 * Goal: a flipped bit never leads to wrong content or to a silent loss of acknowledged entries. Data with a second copy
 * (superblock, header ring, term and vote) is not lost at all.
 */
import t from 'tap'
import { flipEveryBit } from '../fixtures/bit-flips.ts'

t.test('the log survives any flipped bit in the sealed segment', t => flipEveryBit(t, 'sealed'))
