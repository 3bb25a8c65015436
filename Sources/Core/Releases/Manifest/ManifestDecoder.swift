internal import Glibc

/// Strictly validates an encoded manifest and locates its entries. See ``Manifest`` for the format.
struct ManifestDecoder {
    static let magic = "bramble-manifest"

    private let text: [UInt8]
    private var remaining: ArraySlice<UInt8>
    private var lineNumber = 0

    init(_ text: [UInt8]) {
        self.text = text
        remaining = text[...]
    }

    mutating func decodeEntries() throws(ManifestError) -> Manifest.Entries {
        guard remaining.count <= Manifest.maximumEncodedBytes else { throw ManifestError(line: 1, reason: .tooLarge) }
        let count = try decodeHeader()
        var lineOffsets: [UInt32] = []
        lineOffsets.reserveCapacity(count)
        var previous: ArraySlice<UInt8>?
        while !remaining.isEmpty {
            guard lineOffsets.count < count else { throw ManifestError(line: lineNumber + 1, reason: .wrongCount) }
            lineOffsets.append(UInt32(remaining.startIndex))
            let path = try decodeEntryLine()
            if let previous, !EscapedPath.precedes(previous, path) {
                throw error(previous == path ? .duplicate : .unsorted)
            }
            previous = path
        }
        guard lineOffsets.count == count else { throw error(.wrongCount) }
        return Manifest.Entries(text: text, lineOffsets: lineOffsets)
    }

    /// Validates the header line and returns the entry count.
    private mutating func decodeHeader() throws(ManifestError) -> Int {
        let fields = try nextLine().split(separator: UInt8(ascii: " "), omittingEmptySubsequences: false)
        guard let first = fields.first, first.elementsEqual(Self.magic.utf8) else { throw error(.badHeader) }
        guard fields.count >= 2, fields[1].elementsEqual("1".utf8) else { throw error(.unknownVersion) }
        guard fields.count == 4, fields[2].elementsEqual("entries".utf8), let count = parseDecimal(fields[3]) else {
            throw error(.badHeader)
        }
        guard count <= UInt64(Manifest.maximumEntries) else { throw error(.tooManyEntries) }
        return Int(count)
    }

    /// Validates the next entry line and returns its path, still escaped.
    private mutating func decodeEntryLine() throws(ManifestError) -> ArraySlice<UInt8> {
        let line = try nextLine()
        guard let hashEnd = line.firstIndex(ofByte: " "), let sizeEnd = line[(hashEnd + 1)...].firstIndex(ofByte: " ")
        else { throw error(.badLine) }
        guard line[..<hashEnd].withUnsafeBufferPointer({ Digest256(hexadecimal: $0) }) != nil else {
            throw error(.badHash)
        }
        guard let size = parseDecimal(line[(hashEnd + 1)..<sizeEnd]), size <= UInt64(Int64.max) else {
            throw error(.badSize)
        }
        let escaped = line[(sizeEnd + 1)...]
        switch EscapedPath.unescape(escaped) {
        case .success(let path): if let reason = Manifest.validationError(forPath: path) { throw error(reason) }
        case .failure(let problem): throw error(problem.reason)
        }
        return escaped
    }

    private mutating func nextLine() throws(ManifestError) -> ArraySlice<UInt8> {
        lineNumber += 1
        guard let end = remaining.firstIndex(ofByte: "\n") else {
            throw error(lineNumber == 1 ? .badHeader : .missingFinalNewline)
        }
        defer { remaining = remaining[(end + 1)...] }
        return remaining[..<end]
    }

    /// Parses a canonical decimal number: digits only, no leading zero.
    private func parseDecimal(_ digits: ArraySlice<UInt8>) -> UInt64? {
        guard digits.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }) else { return nil }
        guard digits.count == 1 || digits.first != UInt8(ascii: "0") else { return nil }
        return UInt64(String(decoding: digits, as: UTF8.self))
    }

    private func error(_ reason: ManifestError.Reason) -> ManifestError {
        ManifestError(line: lineNumber, reason: reason)
    }
}

extension ArraySlice<UInt8> {
    /// Like `firstIndex(of:)` for an ASCII character, using `memchr`.
    func firstIndex(ofByte character: Unicode.Scalar) -> Int? {
        withUnsafeBytes { bytes in
            guard let start = bytes.baseAddress, let found = memchr(start, Int32(character.value), bytes.count) else {
                return nil
            }
            return startIndex + (UnsafeRawPointer(found) - start)
        }
    }
}
