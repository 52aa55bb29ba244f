export { type HttpChoices, type HttpServer, startHttp } from './server.ts'
