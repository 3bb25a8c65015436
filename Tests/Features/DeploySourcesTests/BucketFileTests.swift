import Deploying
import Testing

@testable import DeploySources

@Suite("Content-Encoding in a source's bucket")
struct BucketFileTests {
    private static let plain = Array("hello".utf8)
    private static let gzip: [UInt8] = [
        31, 139, 8, 0, 0, 0, 0, 0, 2, 3, 203, 72, 205, 201, 201, 7, 0, 134, 166, 16, 54, 5, 0, 0, 0,
    ]
    private static let gzipTwice: [UInt8] = [
        31, 139, 8, 0, 0, 0, 0, 0, 2, 3, 147, 239, 230, 96, 0, 1, 38, 230, 211, 30, 103, 79, 158, 100, 103, 104, 91, 38,
        96, 198, 10, 20, 0, 0, 167, 111, 180, 69, 25, 0, 0, 0,
    ]
    private static let zlib: [UInt8] = [120, 156, 203, 72, 205, 201, 201, 7, 0, 6, 44, 2, 21]
    private static let encoded: [(String, [UInt8])] = [
        ("GZIP", gzip), ("aws-chunked,x-gzip", gzip), ("gzip, gzip", gzipTwice), ("deflate", zlib),
        ("deflate", Array(zlib.dropFirst(2).dropLast(4))), ("br", [11, 2, 128, 104, 101, 108, 108, 111, 3]),
        ("zstd", [40, 181, 47, 253, 4, 88, 41, 0, 0, 104, 101, 108, 108, 111, 163, 109, 159, 136]),
    ]

    private func file(_ bytes: [UInt8], key: String = "a.html") -> BucketFile {
        BucketFile(key: key, size: bytes.count) { sink in
            try await sink(Array(bytes.dropLast(3)))
            try await sink(Array(bytes.suffix(3)))
        }
    }

    private func decode(_ bytes: [UInt8], _ encoding: String, key: String = "a.html") async throws -> [UInt8] {
        let decoded = try await file(bytes, key: key).decoded(contentEncoding: encoding)
        var result: [UInt8] = []
        try await decoded.read { result += $0 }
        #expect(decoded.size == result.count)
        return result
    }

    @Test("each coding is removed and recognized, and a plain file with its label stays", arguments: encoded)
    func codings(encoding: String, bytes: [UInt8]) async throws {
        #expect(try await decode(bytes, encoding) == Self.plain)
        #expect(try await decode(Self.plain, encoding) == Self.plain)
        #expect(await file(bytes).looksEncoded)
        #expect(await !file(Self.plain).looksEncoded)
    }

    @Test("all members of a gzip stream count")
    func members() async throws { #expect(try await decode(Self.gzip + Self.gzip, "gzip") == Self.plain + Self.plain) }

    @Test("an archive keeps its own compression")
    func archives() async throws {
        #expect(try await decode(Self.gzip, "gzip", key: "a.tar.gz") == Self.gzip)
        #expect(try await decode(Self.gzipTwice, "gzip", key: "a.tar.gz") == Self.gzip)
        #expect(try await decode(Self.gzip, "aws-chunked") == Self.gzip)
        #expect(await !file(Self.gzip, key: "a.tar.gz").looksEncoded)
    }

    @Test("a truncated stream and a bomb fail the build")
    func refusals() async {
        let bomb: [UInt8] = [
            207, 255, 255, 127, 0, 36, 0, 226, 177, 64, 114, 239, 255, 249, 255, 255, 15, 128, 4, 64, 28, 22, 128, 238,
            253, 63, 255, 255, 255, 1, 144, 0, 136, 195, 2, 208, 189, 255, 231, 255, 255, 63, 0, 18, 0, 113, 88, 0, 186,
            247, 255, 245, 255, 255, 0, 36, 0, 226, 176, 0, 116, 239, 31, 0,
        ]
        let cut = await #expect(throws: SourceFailure.self) { try await decode(Self.gzip.dropLast(), "gzip") }
        let large = await #expect(throws: SourceFailure.self) { try await decode(bomb, "br") }
        #expect(cut?.message.contains("can't be unpacked") == true && large?.message.contains("64 MB") == true)
    }
}
