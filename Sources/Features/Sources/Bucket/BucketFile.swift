internal import Deploying
internal import Releases

/// The content of a bucket's object, whose `Content-Encoding` can be removed.
///
/// A tar header needs the size first. So the content is decoded twice, which keeps it out of memory and off the card.
struct BucketFile: Sendable {
    typealias Sink = ([UInt8]) async throws -> Void

    let key: String
    let size: Int
    /// Passes the content to a sink, from its start at each call.
    let read: @Sendable (Sink) async throws -> Void

    private struct IsArchive: Error {}

    private static let formats: [Substring: [StreamDecoder.Format]] = [
        "gzip": [.gzip], "x-gzip": [.gzip], "br": [.brotli], "zstd": [.zstd], "deflate": [.zlib, .rawDeflate],
    ]

    /// Whether the content may be that of an encoded object, as versions that ignored the header have stored it.
    var looksEncoded: Bool {
        get async {
            for format in StreamDecoder.Format.allCases {
                do {
                    if let file = try await decoded(format, limit: limit), file.size > 0 { return true }
                } catch {
                    // Only a magic number tells a damaged stream from other content.
                    if error is SourceFailure, format == .gzip || format == .zstd { return true }
                }
            }
            return false
        }
    }

    /// The max decoded size.
    private var limit: Int { max(64 << 20, min(size, 1 << 40) * 100) }

    /// Returns the file as it was before its upload. Like browsers, it ignores tokens such as `aws-chunked` or `utf-8`.
    func decoded(contentEncoding: String) async throws -> BucketFile {
        let layers = contentEncoding.lowercased().split { $0 == "," || $0.isWhitespace }.compactMap { Self.formats[$0] }
        guard layers.count <= 2 else { throw failure("is compressed more than twice") }
        var file = self
        for formats in layers.reversed() {
            for format in formats {
                guard let inner = try await file.decoded(format, limit: limit) else { continue }
                file = inner
                break
            }
        }
        return file
    }

    /// Returns nil if the content isn't in this format, or if the format is the file's own.
    private func decoded(_ format: StreamDecoder.Format, limit: Int) async throws -> BucketFile? {
        let decode: @Sendable (Sink) async throws -> Void = { sink in
            let decoder = try StreamDecoder(format, limit: limit)
            try await read { chunk in
                var input = chunk[...]
                while let output = try decoder.next(from: &input) { try await sink(output) }
            }
            guard decoder.isComplete else { throw StreamDecoder.Failure.invalid }
        }
        let coding: CompressedVariants.Coding? = [.gzip: .gzip, .brotli: .brotli, .zstd: .zstd][format]
        let suffixes = format == .gzip ? [".gz", ".tgz", ".svgz"] : coding.map { [$0.sidecarExtension] } ?? []
        let isArchive = suffixes.contains(where: key.lowercased().hasSuffix)
        var count = 0
        do {
            try await decode { output in
                // Some uploaders label `a.tar.gz` as gzip because of its name. Others compress it once more.
                if count == 0, isArchive, let coding, !CompressionSniffer.matches(coding, output, isComplete: false) {
                    throw IsArchive()
                }
                count += output.count
                try Task.checkCancellation()
                await Task.yield()
            }
        } catch is IsArchive {
            return nil
        } catch StreamDecoder.Failure.tooLarge {
            throw failure("unpacks to more than 64 MB and 100 times its size")
        } catch StreamDecoder.Failure.invalid {
            guard !isArchive, format == .zlib ? count > 0 : try await starts(like: coding) else { return nil }
            throw failure("can't be unpacked")
        }
        return isArchive && count == 0 ? nil : BucketFile(key: key, size: count, read: decode)
    }

    private func starts(like coding: CompressedVariants.Coding?) async throws -> Bool {
        struct FirstChunk: Error { let bytes: [UInt8] }
        guard let coding else { return false }
        do { try await read { throw FirstChunk(bytes: $0) } } catch let first as FirstChunk {
            return CompressionSniffer.matches(coding, first.bytes, isComplete: false)
        }
        return false
    }

    private func failure(_ clause: String) -> SourceFailure {
        SourceFailure(
            .build, "\(BucketSource.quoted(key)) in the bucket \(clause). Upload it again, without Content-Encoding.")
    }
}
