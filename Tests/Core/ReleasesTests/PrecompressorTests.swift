import LinuxPlatform
import Synchronization
import Testing

@testable import Releases

@Suite("Compressed versions")
struct PrecompressorTests {
    private let directory = TemporaryFolder.make()
    private let page = Array(String(repeating: "<p>All work and no play makes Jack a dull boy.</p>\n", count: 200).utf8)

    private func publish(_ store: ObjectStore) throws -> Manifest {
        try store.importAndActivate(directory["site"]).manifest
    }

    /// The versions of a file, each as its bytes.
    private func versions(_ path: String, _ site: Manifest, _ store: ObjectStore) throws -> [CompressedVariants.Coding:
        [UInt8]]?
    {
        guard let packed = site.compressedVariants(of: path) else { return nil }
        let content = try store.read(packed.object)
        let places = try #require(CompressedVariants(content, size: UInt64(content.count)))
        return CompressedVariants.Coding.allCases.reduce(into: [:]) { versions, coding in
            if case .packed(let part) = places[coding] {
                versions[coding] = Array(content[Int(part.lowerBound)..<Int(part.upperBound)])
            }
        }
    }

    @Test("a text gets all three, and each becomes the text again")
    func allThree() throws {
        directory.write("site/index.html", page)
        let store = try ObjectStore(directory: directory["store"])
        let site = try publish(store)
        #expect(site.files.map(\.path) == ["index.html"] && site.totalSize == UInt64(page.count))
        let versions = try #require(try versions("index.html", site, store))
        #expect(Set(versions.keys) == Set(CompressedVariants.Coding.allCases))
        for (coding, bytes) in versions {
            #expect(bytes.count < page.count / 10)
            #expect(page.withUnsafeBytes { Compression.verify(bytes, coding, decompressesTo: $0) }, "\(coding)")
            #expect(
                !page.dropLast().withUnsafeBytes { Compression.verify(bytes, coding, decompressesTo: $0) }, "\(coding)")
        }
    }

    @Test("what is small, or compressed already, stays as it is")
    func notWorthwhile() throws {
        var generator = SystemRandomNumberGenerator()
        let noise = (0..<20_000).map { _ in UInt8.random(in: 0...255, using: &generator) }
        directory.write("site/index.html", Array("short".utf8))
        directory.write("site/photo.jpg", page)
        directory.write("site/noise.bin", noise)
        directory.write("site/text.bin", page)
        let store = try ObjectStore(directory: directory["store"])
        let site = try publish(store)
        #expect(site.entries.count == 5 && site.compressedVariants(of: "text.bin") != nil)
    }

    @Test("an unchanged file keeps the versions that it has, and an unchanged site is the same release")
    func reuse() throws {
        directory.write("site/index.html", page)
        directory.write("site/copy.html", page)
        let store = try ObjectStore(directory: directory["store"])
        let first = try publish(store)
        #expect(first.compressedVariants(of: "copy.html")?.object == first.compressedVariants(of: "index.html")?.object)
        #expect(try publish(store) == first)
        directory.write("site/new.html", page + page)
        let second = try publish(store)
        #expect(second.compressedVariants(of: "index.html") == first.compressedVariants(of: "index.html"))
        #expect(second.compressedVariants(of: "new.html") != nil)
    }

    @Test("a site's own compressed file is used if it has the same content")
    func sidecars() throws {
        let right = try #require(page.withUnsafeBytes { Compression.compress($0, .gzip, .thorough, limit: page.count) })
        let wrong = try #require(
            page.dropLast().withUnsafeBytes { Compression.compress($0, .gzip, .thorough, limit: page.count) })
        directory.write("site/index.html", page)
        directory.write("site/index.html.gz", right)
        directory.write("site/old.html", page)
        directory.write("site/old.html.gz", wrong)
        let store = try ObjectStore(directory: directory["store"])
        let site = try publish(store)
        for (path, isSidecar) in [("index.html", true), ("old.html", false)] {
            let packed = try #require(site.compressedVariants(of: path))
            let places = try #require(
                CompressedVariants(
                    try store.readPrefix(of: packed.object, count: CompressedVariants.headerBytes), size: packed.size))
            #expect((places[.gzip] == .sidecar) == isSidecar)
            #expect(places[.brotli] != nil && places[.brotli] != .sidecar)
        }
    }

    @Test("the number of threads doesn't change the release")
    func parallel() throws {
        // More files and bytes than one batch takes, and paths on both sides of the variants' folder.
        for number in 0..<300 { directory.write("site/\(number).html", page + Array("\(number % 280)".utf8)) }
        for name in ["+first.txt", "large.txt"] { directory.write("site/\(name)", (0..<150).flatMap { _ in page }) }
        let releases = try [1, 3].map { threads in
            let store = try ObjectStore(directory: directory["store\(threads)"])
            let files = try store.importAndActivate(directory["site"], compressing: false).manifest
            var precompressor = Precompressor(for: store, pin: nil, pool: BackgroundWorkers(count: threads)) { true }
            let site = try precompressor.precompress(files)
            #expect(try store.firstMissingObject(of: site) == nil)
            return try Manifest(decoding: site.encoded)
        }
        #expect(releases[0] == releases[1] && releases[0].entries.count == 2 * 302)
    }

    @Test("a file that doesn't compress is tried only once")
    func incompressible() throws {
        let noise = (0..<20_000).map { _ in UInt8.random(in: 0...255) }
        directory.write("site/noise.bin", noise)
        let object = ObjectStore.relativePath(of: ObjectID(hashing: noise))
        let reads = Mutex(0)
        let store = try ObjectStore(
            directory: directory["store"],
            faultInjector: { step, path in
                if step == .read, path == object { reads.withLock { $0 += 1 } }
                return nil
            })
        for _ in 0..<3 { #expect(try publish(store).entries.count == 1) }
        #expect(reads.withLock { $0 } == 1)
    }

    @Test("a disk that is full has the site without them")
    func fullDisk() throws {
        directory.write("site/index.html", page)
        let writes = Mutex(0)
        let store = try ObjectStore(
            directory: directory["store"],
            faultInjector: { step, _ in
                guard step == .write else { return nil }
                return writes.withLock { count in
                    count += 1
                    return count == 2 ? 28 : nil
                }
            })
        // The page itself comes first.
        writes.withLock { $0 = 0 }
        let site = try SiteImporter.importSite(at: directory["site"], into: store).manifest
        #expect(site.files.count == 1 && site.entries.count == 1)
    }

    @Test("what is no set of versions is not read as one")
    func garbled() {
        let header = CompressedVariants(lengths: [5, 0, CompressedVariants.sidecarMarker]).header
        #expect(CompressedVariants(header, size: 21) != nil)
        #expect(CompressedVariants(header, size: 22) == nil)
        #expect(CompressedVariants(header.dropLast(), size: 21) == nil)
        #expect(CompressedVariants([0] + header.dropFirst(), size: 21) == nil)
    }
}
