// Loaded before each third-party program. Alto and subsquid listen on all interfaces, and have no option against it.
import { Server } from 'node:net';

const { listen } = Server.prototype;
Server.prototype.listen = function (first, ...rest) {
  const port = typeof first === 'object' ? first.port : first;
  if (!/^\d+$/.test(String(port))) return listen.call(this, first, ...rest);
  return listen.call(this, Number(port), '127.0.0.1', ...rest.filter((argument) => typeof argument === 'function'));
};
