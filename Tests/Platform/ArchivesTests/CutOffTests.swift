import Archives
import Synchronization
import Testing

@testable import Releases

@Suite("An archive that was cut off or damaged")
struct CutOffTests {
    @Test(
        "is never half a site, wherever that was",
        arguments: [
            "tar -cf site -C public .", "tar -czf site -C public .", "tar -cJf site -C public .",
            "tar --zstd -cf site -C public .", "tar -cjf site -C public .", "zip -qr site.zip public; mv site.zip site",
        ])
    func cut(command: String) throws {
        let shop = try Workshop()
        try shop.run(
            """
            mkdir -p public/sub; for i in 1 2 3 4 5; do echo "page $i" >public/$i.html; : >public/sub/$i; done
            head -c 5000 /dev/urandom >public/z.bin; \(command)
            """)
        let whole = try shop.site("site")
        let bytes = try shop.bytes("site")
        let lengths = Set(stride(from: 0, to: bytes.count, by: 97)).union(stride(from: 0, to: bytes.count, by: 512))
        var refused = 0
        for length in lengths.sorted() {
            try shop.write("cut", bytes.prefix(length))
            do {
                // What is missing then is only filling.
                #expect(try shop.site("cut").manifest == whole.manifest, "after \(length) bytes")
            } catch is ArchiveError {
                refused += 1
            }
        }
        #expect(refused > lengths.count / 3)
    }

    @Test("is noticed although the compression is whole")
    func inside() throws {
        let shop = try Workshop()
        try shop.run("for i in 1 2 3; do echo $i >$i.html; done; tar -cf site 1.html 2.html 3.html")
        // Each file takes two blocks of 512 bytes: here the third is missing, and here only the end.
        for length in [2048, 3072] {
            try shop.run("head -c \(length) site >cut; gzip -c cut >cut.gz; zstd -qf cut -o cut.zst; xz -fk cut")
            for name in ["cut", "cut.gz", "cut.zst", "cut.xz"] {
                for byPipe in [false, true] {
                    #expect(throws: ArchiveError.truncated) { try shop.site(name, byPipe: byPipe) }
                }
            }
        }
        try shop.run("head -c 3584 site >end")
        #expect(try shop.site("end").paths == ["1.html", "2.html", "3.html"])
    }

    @Test("does no harm", arguments: ["tar -cf", "tar -czf", "tar -cJf", "tar --zstd -cf", "zip -qry"])
    func damaged(command: String) throws {
        let shop = try Workshop()
        try shop.run("mkdir a; echo b >a/b; ln -s b a/c; seq 1000 >d; \(command) site.zip a d")
        let bytes = try shop.bytes("site.zip")
        var seed: UInt64 = 42
        func random(_ limit: Int) -> Int {
            seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(seed >> 33) % limit
        }
        for _ in 0..<200 {
            var damaged = bytes
            for _ in 0...random(4) { damaged[random(bytes.count)] = UInt8(random(256)) }
            try shop.write("damaged", damaged)
            do {
                for path in try shop.site("damaged").paths { #expect(Manifest.validationError(forPath: path) == nil) }
            } catch is ArchiveError {
                continue
            }
        }
    }
}

/// A disk on which only so many pieces find room.
final class Countdown: Sendable {
    private let left: Mutex<Int>

    init(_ pieces: Int) { left = Mutex(pieces) }

    var fault: StoreFaultInjector {
        { step, _ in
            guard step == .write else { return nil }
            return self.left.withLock { left in
                left -= 1
                return left < 0 ? 28 : nil
            }
        }
    }
}
