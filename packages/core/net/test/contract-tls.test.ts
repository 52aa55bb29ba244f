import t from 'tap'
import { testContract } from './contract/index.ts'

testContract(t, 'tls')
