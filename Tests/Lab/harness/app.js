// An app in Node.js, as people write it: `node app.js NAME PORT [ADDRESS]`.
"use strict"
const [name, port, address = "127.0.0.1"] = process.argv.slice(2)
const server = require("http").createServer((request, response) => {
  const chunks = []
  request.on("data", chunk => chunks.push(chunk))
  request.on("end", () => {
    const said = { app: name, path: request.url, size: Buffer.concat(chunks).length, headers: request.headers }
    response.setHeader("Content-Type", "application/json")
    response.end(JSON.stringify(said))
  })
})
// A WebSocket, as far as a test needs it: whatever frame comes goes back.
server.on("upgrade", (request, socket) => {
  const key = request.headers["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
  const accept = require("crypto").createHash("sha1").update(key).digest("base64")
  socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`)
  socket.on("data", frame => socket.write(frame))
  socket.on("error", () => socket.destroy())
})
server.listen(Number(port), address)
