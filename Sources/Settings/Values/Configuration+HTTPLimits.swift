extension Configuration.HTTP {
    /// How much visitors may ask of this node. The defaults suit a Pi with 512 MB.
    public struct Limits: Hashable, Sendable {
        /// How many connections may be open.
        public var connections = 2048
        /// How many of them one visitor may have.
        public var connectionsPerVisitor = 256
        /// How long the head of a request may take to arrive.
        public var requestTimeout = Duration.seconds(10)
        /// How long a connection may stay open without a request.
        public var idleTimeout = Duration.seconds(60)
        /// How long a visitor may take next to nothing of an answer.
        public var answerTimeout = Duration.seconds(30)
        /// How much of their answers visitors may leave in this node's memory, all together (bytes).
        public var unread = 64 << 20
        /// The largest upload (bytes).
        public var upload = 4 << 30
        /// How long the next piece of an upload may take to arrive.
        public var uploadTimeout = Duration.seconds(60)
    }
}

extension Configuration.HTTP.Limits {
    /// Reads what `[http]` says of them.
    mutating func read(_ reader: inout SettingReader) {
        reader.read("http", "max_connections", into: &connections) { node throws(Complaint) in
            try SettingKinds.integer(node, in: 16...32000)
        }
        reader.read("http", "max_connections_per_visitor", into: &connectionsPerVisitor) { node throws(Complaint) in
            try SettingKinds.integer(node, in: 8...32000)
        }
        reader.read("http", "request_timeout", into: &requestTimeout, Self.time)
        reader.read("http", "idle_timeout", into: &idleTimeout, Self.time)
        reader.read("http", "answer_timeout", into: &answerTimeout, Self.time)
        reader.read("http", "max_unread", into: &unread) { node throws(Complaint) in
            try SizeText.read(node, in: 1 << 20...16 << 30)
        }
        reader.read("http", "max_upload", into: &upload) { node throws(Complaint) in
            try SizeText.read(node, in: 1 << 10...1024 << 30)
        }
        reader.read("http", "upload_timeout", into: &uploadTimeout, Self.time)
    }

    private static func time(_ node: TOMLNode) throws(Complaint) -> Duration {
        try SettingKinds.duration(node, in: .seconds(1) ... .seconds(3600))
    }

    /// Each with its key, and its value as it stands in the file.
    var settings: [(key: String, value: String)] {
        [
            ("max_connections", "\(connections)"),
            ("max_connections_per_visitor", "\(connectionsPerVisitor)"),
            ("request_timeout", "\"\(DurationText.write(requestTimeout))\""),
            ("idle_timeout", "\"\(DurationText.write(idleTimeout))\""),
            ("answer_timeout", "\"\(DurationText.write(answerTimeout))\""),
            ("max_unread", "\"\(SizeText.write(unread))\""),
            ("max_upload", "\"\(SizeText.write(upload))\""),
            ("upload_timeout", "\"\(DurationText.write(uploadTimeout))\""),
        ]
    }
}

/// Sizes as people write them: `512KB`, `64MB`, `4GB`. A kilobyte has 1024 bytes here.
enum SizeText {
    private static let units = [("GB", 30), ("MB", 20), ("KB", 10)]

    static func read(_ node: TOMLNode, in range: ClosedRange<Int>) throws(Complaint) -> Int {
        let allowed =
            "must be a size from \(write(range.lowerBound)) to \(write(range.upperBound)), such as \"64MB\" or \"2GB\""
        guard case .string(let text) = node else { throw Complaint("\(allowed); this is \(node.kind)") }
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        let name = text[digits.endIndex...].drop { $0 == " " }.uppercased()
        guard let unit = units.first(where: { $0.0 == name }), digits.count < 10, let number = Int(digits) else {
            throw Complaint("\(allowed); this isn't a whole number with a unit (KB, MB or GB)")
        }
        guard range.contains(number << unit.1) else { throw Complaint(allowed) }
        return number << unit.1
    }

    /// In the largest unit of which it is a whole number.
    static func write(_ bytes: Int) -> String {
        let unit = units.first { bytes % (1 << $0.1) == 0 } ?? ("KB", 10)
        return "\(bytes >> unit.1)\(unit.0)"
    }
}
