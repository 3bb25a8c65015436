import Synchronization
import Testing
import Wire

@testable import WebServer

@Suite("Visits")
struct VisitTests {
    private static func names(_ entries: [VisitSummary.Entry]) -> [String] { entries.map { "\($0.name) \($0.count)" } }

    @Test(
        "pages, missing pages and other websites are counted, and pictures, answers to HEAD and the node itself aren't")
    func whatCounts() async throws {
        let book = VisitStatistics()
        let site = ["index.html": "home", "blog/index.html": "blog", "a.css": "p {}", "ü.html": "ü"]
        try await TestServer.with(
            files: site.mapValues { Array($0.utf8) }, configure: { $0.visits = book }
        ) { server async throws in
            let etag = try #require(try await server.get("/")["ETag"])
            try await server.client(stranger: true) { client throws in
                func get(_ target: String, _ fields: String..., method: String = "GET") throws {
                    let lines = fields.map { $0 + "\r\n" }.joined()
                    client.send("\(method) \(target) HTTP/1.1\r\nHost: pi.local:8080\r\n\(lines)\r\n")
                    _ = try client.reply(hasBody: method != "HEAD")
                }
                try get("/?password=1", "Referer: https://anna:secret@Example.org/links?private=1#x")
                try get("/", "If-None-Match: \(etag)", "Referer: http://PI.local:8080/blog/")
                try get("//blog/", "Referer: https://example.org/")
                try get("/blog")
                try get("/blog/index.html")
                try get("/%C3%BC.html")
                try get("/%C3%BC", "Referer: http://behind.a.proxy/", "Sec-Fetch-Site: same-origin")
                try get("/a.css")
                try get("/", method: "HEAD")
                try get("/wp-login%1B[2J.php?user=1", "Referer: javascript:alert(1)")
                try get("/wp-login%1b[2J.php")
                try get("/.bramble/nothing")
            }
            await server.stop(within: .seconds(5))
        }
        let day = book.summary
        #expect(Self.names(day.pages) == ["/ 2", "/blog/ 2", "/ü 2"])
        #expect(Self.names(day.notFoundPaths) == ["/wp-login\u{1B}[2J.php 2"])
        #expect(Self.names(day.referrers) == ["example.org 1", "example.org/links 1"])
        #expect((day.pageViews, day.notFoundCount, day.visitors, day.hasUnidentifiedVisitors) == (6, 2, 1, false))
    }

    @Test("behind a proxy, visitors are counted if it is trusted, and said to be missing if it isn't")
    func proxies() async throws {
        for trusted in [[], [IPNetwork(.v4(0x7F00_0002), prefix: 32)]] as [[IPNetwork]] {
            let book = VisitStatistics()
            try await TestServer.with(configure: {
                ($0.visits, $0.trustedProxies) = (book, trusted)
            }) { server async throws in
                try await server.client(stranger: true) { client throws in
                    for number in 1...3 {
                        client.send("GET / HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: 203.0.113.\(number)\r\n\r\n")
                        _ = try client.reply()
                    }
                }
                await server.stop(within: .seconds(5))
            }
            #expect(book.summary.pageViews == 3)
            // About: now and then, two of them look like one.
            #expect((trusted.isEmpty ? 0...0 : 2...3).contains(book.summary.visitors))
            #expect(book.summary.hasUnidentifiedVisitors == trusted.isEmpty)
        }
    }

    @Test("a scanner with a million random paths pushes out neither pages nor missing ones, and takes no memory")
    func scanner() {
        var log = VisitHistory()
        for number in 0..<1_000_000 {
            log.add([Visit(path: "/random\(number)", isNotFound: true, visitorHash: 1)], hour: 0)
            guard number.isMultiple(of: 50_000) else { continue }
            log.add([Visit(path: "/broken-link", isNotFound: true, visitorHash: UInt64(number) + 2)], hour: 0)
            log.add([Visit(path: "/page", visitorHash: UInt64(number) + 2)], hour: 0)
        }
        let day = log.summary(until: 0)
        #expect(Self.names([day.notFoundPaths[0]]) == ["/broken-link 20"] && day.notFoundCount == 1_000_020)
        #expect(Self.names(day.pages) == ["/page 20"])
    }

    @Test("also where each path comes from another address, counts are too low by no more than the bound")
    func manyScanners() {
        var names = HeavyHitters()
        let (all, real) = (200_000, 2_000)
        for number in 0..<all {
            names.add(number.isMultiple(of: all / real) ? "/real" : "/random\(number)")
            if number.isMultiple(of: 1000) { #expect(names.counts.count <= HeavyHitters.capacity) }
        }
        let count = names.counts["/real"] ?? 0
        #expect(count <= real && count >= real - all / (HeavyHitters.retainedCount + 1))
    }

    @Test("what is older than a day is forgotten, hour by hour")
    func sliding() {
        var log = VisitHistory()
        for hour in 0..<30 { log.add([Visit(path: "/\(hour)", visitorHash: UInt64(hour))], hour: hour) }
        #expect(log.summary(until: 29).pageViews == 24)
        #expect(!log.summary(until: 29).pages.contains { $0.name == "/5" })
        #expect(log.summary(until: 40).pageViews == 13 && log.summary(until: 53).pageViews == 0)
    }

    @Test(
        "visitors are counted with a small error, few and many, and the same ones once",
        arguments: [1, 30, 1000, 50_000])
    func visitors(_ count: Int) {
        var (one, other) = (VisitorSketch(), VisitorSketch())
        var random = SplitMix(state: 7)
        for number in 0..<count {
            let visitor = random.next()
            for _ in 0..<3 { one.add(visitor) }
            if number.isMultiple(of: 2) { other.add(visitor) }
        }
        one.formUnion(other)
        #expect(abs(one.estimate - count) <= count / 8, "\(one.estimate)")
    }
}

/// The same numbers each time.
private struct SplitMix {
    var state: UInt64

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var mixed = state
        mixed = (mixed ^ mixed >> 30) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ mixed >> 27) &* 0x94D0_49BB_1331_11EB
        return mixed ^ mixed >> 31
    }
}
