// As much of a WebSocket server as `taonet fork` needs: whole text messages, on this computer only.

import { hash } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { concat, integer } from "../scale/bytes.js";

/** @import { AddressInfo } from "node:net" */
/** @import { Duplex } from "node:stream" */

// These numbers are from RFC 6455.
const HANDSHAKE_SUFFIX = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
const WHOLE_TEXT = 0x81;
const LENGTH_IN_2_BYTES = 126;
const LENGTH_IN_8_BYTES = 127;
const MASK_BYTES = 4;

/**
 * Listens on a free port until the result is disposed of.
 * @param {(message: string) => string} answer
 */
export async function listen(answer) {
  const server = createServer().on("upgrade", ({ headers }, socket) => {
    const accept = hash("sha1", headers["sec-websocket-key"] + HANDSHAKE_SUFFIX, "base64");
    const lines = ["Upgrade: websocket", "Connection: Upgrade", `Sec-WebSocket-Accept: ${accept}`];
    socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join("\r\n")}\r\n\r\n`);
    converse(socket, answer);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");

  const { port } = /** @type {AddressInfo} */ (server.address());
  return { url: `ws://127.0.0.1:${port}`, [Symbol.dispose]: () => void server.close() };
}

/**
 * Answers each text. Any other frame ends the connection.
 * @param {Duplex} socket
 * @param {(message: string) => string} answer
 */
function converse(socket, answer) {
  let received = Buffer.alloc(0);
  socket.on("data", (chunk) => {
    received = concat(received, chunk);
    for (let frame; (frame = firstFrame(received));) {
      if (received[0] !== WHOLE_TEXT) return void socket.destroy();
      received = received.subarray(frame.size);
      socket.write(textFrame(answer(frame.text)));
    }
  });
  // The client reports a lost connection itself.
  for (const event of ["end", "error"]) socket.on(event, () => socket.destroy());
}

/**
 * Reads a client's frame, unless a part of it is still to come.
 * @param {Buffer} bytes
 */
function firstFrame(bytes) {
  const short = bytes[1] & 0x7f;
  const maskAt = { [LENGTH_IN_2_BYTES]: 4, [LENGTH_IN_8_BYTES]: 10 }[short] ?? 2;
  const start = maskAt + MASK_BYTES;
  if (bytes.length < start) return undefined;

  const size = start + (maskAt > 2 ? Number.parseInt(bytes.subarray(2, maskAt).toHex(), 16) : short);
  if (bytes.length < size) return undefined;

  const payload = bytes.subarray(start, size).map((byte, i) => byte ^ bytes[maskAt + (i % MASK_BYTES)]);
  return { size, text: new TextDecoder().decode(payload) };
}

/** @param {string} text */
function textFrame(text) {
  const payload = Buffer.from(text);
  const { length } = payload;
  if (length < LENGTH_IN_2_BYTES) return concat([WHOLE_TEXT, length], payload);

  const [mark, size] = length < 2 ** 16 ? [LENGTH_IN_2_BYTES, 2] : [LENGTH_IN_8_BYTES, 8];
  return concat([WHOLE_TEXT, mark], integer(length, size).reverse(), payload);
}
