/// Splits a tar into its regular files as the bytes arrive. Other entries are skipped.
struct TarParser {
    /// A piece of a file.
    enum Piece {
        case begin(name: String, size: UInt64)
        case data(ArraySlice<UInt8>)
        case end
    }

    private enum State {
        case header
        case pax(size: Int)
        case content(remaining: UInt64, padding: Int)
        case skipping(remaining: UInt64)
        /// After a block of zeros, with the number of further zeros so far.
        case trailer(zeros: Int)
    }

    private var state = State.header
    private var buffer: [UInt8] = []
    /// What a pax header has said about the next entry.
    private var overrides: (name: [UInt8]?, size: UInt64?)

    private static let maxPaxBytes = 16 << 10
    private static let maxTrailerBytes = 1 << 20
    private static let invalid = BackupError.damaged("a header in its tar is invalid")

    /// Whether both blocks of zeros have come that end a tar.
    var isAtEnd: Bool { if case .trailer(let zeros) = state { zeros >= TarHeader.blockSize } else { false } }

    /// Consumes bytes up to the next piece; nil if it needs more.
    mutating func next(from input: inout ArraySlice<UInt8>) throws(BackupError) -> Piece? {
        while true {
            switch state {
            case .header:
                guard let block = collect(TarHeader.blockSize, from: &input) else { return nil }
                if let piece = try readHeader(block) { return piece }
            case .pax(let size):
                guard let records = collect(size, from: &input) else { return nil }
                try readPax(records[...])
                state = .skipping(remaining: UInt64(TarHeader.padding(after: UInt64(size))))
            case .content(0, let padding):
                state = .skipping(remaining: UInt64(padding))
                return .end
            case .content(let remaining, let padding):
                let bytes = input.prefix(Int(clamping: remaining))
                guard !bytes.isEmpty else { return nil }
                input = input.dropFirst(bytes.count)
                state = .content(remaining: remaining - UInt64(bytes.count), padding: padding)
                return .data(bytes)
            case .skipping(let remaining):
                let count = min(input.count, Int(clamping: remaining))
                input = input.dropFirst(count)
                state = remaining == count ? .header : .skipping(remaining: remaining - UInt64(count))
                if input.isEmpty { return nil }
            case .trailer(let zeros):
                guard zeros + input.count <= Self.maxTrailerBytes, input.allSatisfy({ $0 == 0 }) else {
                    throw .damaged("it goes on after its end")
                }
                state = .trailer(zeros: zeros + input.count)
                input = []
                return nil
            }
        }
    }

    private mutating func collect(_ count: Int, from input: inout ArraySlice<UInt8>) -> [UInt8]? {
        let bytes = input.prefix(count - buffer.count)
        buffer += bytes
        input = input.dropFirst(bytes.count)
        guard buffer.count == count else { return nil }
        defer { buffer = [] }
        return buffer
    }

    private mutating func readHeader(_ block: [UInt8]) throws(BackupError) -> Piece? {
        if block.allSatisfy({ $0 == 0 }) {
            state = .trailer(zeros: 0)
            return nil
        }
        guard let header = TarHeader(block) else { throw Self.invalid }
        if header.type == TarHeader.paxType {
            guard header.size <= Self.maxPaxBytes else { throw Self.invalid }
            state = .pax(size: Int(header.size))
            return nil
        }
        let (name, size) = (overrides.name ?? header.name, overrides.size ?? header.size)
        overrides = (nil, nil)
        guard size <= BackupFormat.maxBytes, let text = String(validating: name, as: UTF8.self) else {
            throw Self.invalid
        }
        let padding = TarHeader.padding(after: size)
        guard header.type == TarHeader.fileType else {
            state = .skipping(remaining: size + UInt64(padding))
            return nil
        }
        state = .content(remaining: size, padding: padding)
        return .begin(name: text, size: size)
    }

    /// Parses records of the form `LENGTH KEY=VALUE\n`.
    private mutating func readPax(_ records: ArraySlice<UInt8>) throws(BackupError) {
        var rest = records
        while !rest.isEmpty {
            let digits = rest.prefix { $0 != 0x20 }
            guard let length = Int(String(decoding: digits, as: UTF8.self)), length > digits.count + 1,
                length <= rest.count
            else { throw Self.invalid }
            let record = rest.prefix(length).dropFirst(digits.count + 1).dropLast()
            rest = rest.dropFirst(length)
            if record.starts(with: "path=".utf8) { overrides.name = Array(record.dropFirst(5)) }
            guard record.starts(with: "size=".utf8) else { continue }
            guard let size = UInt64(String(decoding: record.dropFirst(5), as: UTF8.self)) else { throw Self.invalid }
            overrides.size = size
        }
    }
}
