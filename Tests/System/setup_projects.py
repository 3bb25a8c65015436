"""What the readers of the five setups bring along. The lab has no npm registry, so none of it needs a package."""

HELLO = b'require("http").createServer((_, response) => response.end("Hello")).listen(process.env.PORT)'
VITE_SITE = {
    "package.json": '{"scripts": {"build": "vite build"}, "devDependencies": {"vite": "file:vite"}}',
    "vite/package.json": '{"name": "vite", "version": "6.0.0", "bin": "vite.js"}',
    "vite/vite.js": '#!/usr/bin/env node\nconst fs = require("fs"); fs.mkdirSync("dist");'
    'fs.writeFileSync("dist/index.html", fs.readFileSync("title.txt", "utf8").toUpperCase())',
    "netlify.toml": '[build]\ncommand = "vite build"\npublish = "dist"\n',
    "index.html": '<script type="module" src="/main.ts"></script>',
    "title.txt": "Plums",
}
# GET /add stores a row. Each page has the title and the number of rows.
SHOP_SERVER = r"""
const crypto = require("crypto"), title = require("fs").readFileSync("title.txt", "utf8");
const url = new URL(process.env.DATABASE_URL);
const int = (n) => Buffer.from([n >> 24, n >> 16, n >> 8, n]);
const hmac = (key, text) => crypto.createHmac("sha256", key).update(text).digest();

// Logs in with SCRAM, and resolves with the last value of the result.
const query = (sql) => new Promise((resolve, reject) => {
  const link = require("net").connect(url.port, url.hostname), first = `n=,r=${crypto.randomUUID()}`;
  let input = Buffer.alloc(0), value, isSent;
  function send(type, ...parts) {
    const body = Buffer.concat(parts.map((part) => Buffer.from(part)));
    link.write(Buffer.concat([Buffer.from(type), int(body.length + 4), body]));
  }
  function prove(challenge) {
    const { r, s, i } = Object.fromEntries(challenge.split(",").map((part) => [part[0], part.slice(2)]));
    const salted = crypto.pbkdf2Sync(decodeURIComponent(url.password), Buffer.from(s, "base64"), +i, 32, "sha256");
    const key = hmac(salted, "Client Key"), last = `c=biws,r=${r}`;
    const signature = hmac(crypto.createHash("sha256").update(key).digest(), `${first},${challenge},${last}`);
    send("p", `${last},p=${key.map((byte, at) => byte ^ signature[at]).toString("base64")}`);
  }
  function receive(type, body) {
    const step = type === "R" && body.readInt32BE();
    if (step === 10) send("p", "SCRAM-SHA-256\0", int(first.length + 3), `n,,${first}`);
    if (step === 11) prove(String(body.subarray(4)));
    if (type === "D") value = String(body.subarray(6));
    if (type === "E") link.destroy(new Error(body));
    if (type === "Z" && isSent) resolve(value), send("X"), link.end();
    else if (type === "Z") send("Q", (isSent = sql), "\0");
  }
  link.on("error", reject).on("close", () => reject("closed")).on("data", (data) => {
    input = Buffer.concat([input, data]);
    for (let end; input.length > 4 && input.length >= (end = 1 + input.readInt32BE(1)); input = input.subarray(end))
      receive(String.fromCharCode(input[0]), input.subarray(5, end));
  });
  send("", int(3 << 16), `user\0${url.username}\0database\0${url.pathname.slice(1)}\0\0`);
});

require("http").createServer(async (request, response) => {
  const add = request.url === "/add" ? "create table if not exists rows (); insert into rows default values;" : "";
  for (let attempt = 0; attempt < 20; attempt++) {
    try {
      return response.end(`${title}: ${await query(`${add} select count(*) from rows`)}`);
    } catch (error) {
      console.error(error);
      await new Promise((done) => setTimeout(done, 500));
    }
  }
  response.writeHead(500).end();
}).listen(process.env.PORT);
"""
SHOP = {
    "package.json": '{"name": "shop", "scripts": {"start": "node server.js"}}',
    "package-lock.json": '{"name": "shop", "lockfileVersion": 3, "packages": {"": {"name": "shop"}}}',
    "server.js": SHOP_SERVER,
    "title.txt": "Pears",
}
