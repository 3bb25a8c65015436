import Deploying
import Releases
import Testing
import Wire

@Suite("A bucket as a source")
struct BucketContentsTests {
    private func object(_ key: String, etag: String = "1", time: Int = 5) -> BucketContents.Object {
        BucketContents.Object(key: key, size: 1, etag: etag, modified: time)
    }

    @Test(
        "a key that can't be a path is left out",
        arguments: [
            "../a", "/a", "a//b", "a/./b", "a/..", ".", "a\nb", "a\0b", "dir", String(repeating: "x", count: 256),
        ])
    func hostileKey(key: String) {
        let contents = BucketContents([key, "dir/sub/é +%.html", "...", "empty/"].map { object($0) }, marker: "")
        #expect(contents.files.map(\.key) == ["...", "dir/sub/é +%.html"] && contents.skippedKeys == [key])
    }

    @Test("keys that are equal as strings stay two files")
    func normalization() {
        #expect(BucketContents([object("\u{E9}"), object("e\u{301}")], marker: "").files.count == 2)
    }

    @Test("the ID follows names and contents, and the version each write")
    func digests() {
        let first = BucketContents([object("a"), object("b")], marker: "")
        let rewritten = BucketContents([object("b"), object("a", time: 6)], marker: "")
        #expect(first.id == rewritten.id && first.version != rewritten.version)
        for other in [[object("a")], [object("a"), object("c")], [object("a"), object("b", etag: "2")]] {
            #expect(BucketContents(other, marker: "").id != first.id)
        }
    }

    @Test("the marker isn't a file, changes with each write, and shows an upload that began after it")
    func marker() {
        let complete = BucketContents([object("a"), object("done")], marker: "done")
        #expect(complete.files.map(\.key) == ["a"] && complete.fileAfterMarker == nil)
        #expect(complete.marker?.version != object("done", time: 6).version)
        #expect(BucketContents([object("a", time: 6), object("done")], marker: "done").fileAfterMarker?.key == "a")
    }

    @Test("a listing has settled when it has been the same for a minute")
    func settling() {
        var settling = BucketSettling()
        let remaining = [("a", 0), ("a", 59), ("b", 60), ("b", 120), ("b", 121), ("a", 122)].map { version, seconds in
            settling.remainingTime(after: version, at: Instant.zero.advanced(by: .seconds(seconds)))?.components.seconds
        }
        #expect(remaining == [60, 1, 60, nil, nil, 60])
    }

    @Test("content is hashed as the store and as a provider do it")
    func hashes() {
        var hasher = ObjectHasher()
        for part in ["a", "bc"] { hasher.update(Array(part.utf8)) }
        #expect(hasher.id == ObjectID(hashing: Array("abc".utf8)) && hasher.etag == "900150983cd24fb0d6963f7d28e17f72")
    }
}
