// `node visits.js URL RATE SECONDS` asks for a page at a fixed pace, whether answers come or not. Prints how many requests there were, how
// many failed, and how long the slowest took from when it was due (milliseconds).
"use strict"
const http = require("http")
const [url, rate, seconds] = process.argv.slice(2)
const agent = new http.Agent({ keepAlive: true, maxSockets: 256 })
const total = Number(rate) * Number(seconds)
const began = performance.now()
let [sent, failed, slowest, left] = [0, 0, 0, total]

function done(due, isGood) {
  if (!isGood) failed += 1
  slowest = Math.max(slowest, performance.now() - due)
  left -= 1
  if (left > 0) return
  console.log(JSON.stringify({ requests: total, failed, slowest }))
  process.exit()
}

function ask(due) {
  let isOver = false
  const end = isGood => {
    if (!isOver) done(due, isGood)
    isOver = true
  }
  const request = http.get(url, { agent, timeout: 30000 }, answer => {
    answer.on("end", () => end(answer.statusCode === 200))
    answer.on("error", () => end(false))
    answer.resume()
  })
  request.on("timeout", () => request.destroy())
  request.on("error", () => end(false))
}

const timer = setInterval(() => {
  while (sent < total && began + sent * 1000 / rate <= performance.now()) {
    ask(began + sent * 1000 / rate)
    sent += 1
  }
  if (sent === total) clearInterval(timer)
}, 1)
