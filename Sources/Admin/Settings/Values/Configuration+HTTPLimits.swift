extension Configuration.HTTP {
    /// The web server's connection limits, size limits and timeouts. The defaults suit a Pi with 512 MB.
    public struct Limits: Hashable, Sendable {
        /// The maximum number of open connections.
        public var maxConnections = 2048
        /// The maximum number of open connections per client.
        public var maxConnectionsPerClient = 256
        /// How long a request head may take to arrive.
        public var requestTimeout = Duration.seconds(10)
        /// How long a connection may stay open without a request.
        public var idleTimeout = Duration.seconds(60)
        /// How long a client may stall while reading a response.
        public var writeTimeout = Duration.seconds(30)
        /// The maximum number of response bytes buffered for slow clients, in total.
        public var maxBufferedBytes = 64 << 20
        /// The maximum size of an upload, in bytes.
        public var maxUploadSize = 4 << 30
        /// How long the next chunk of an upload may take to arrive.
        public var uploadTimeout = Duration.seconds(60)
    }
}

/// Parses and formats sizes such as `512KB`, `64MB` and `4GB`, where 1 KB is 1024 bytes.
enum SizeFormat {
    /// Each unit's name and its power of two.
    private static let units = [("GB", 30), ("MB", 20), ("KB", 10)]

    static func parse(_ node: TOMLNode, in range: ClosedRange<Int>) throws(SettingProblem) -> Int {
        let requirement =
            "must be a size from \(format(range.lowerBound)) to \(format(range.upperBound)), such as \"64MB\" or \"2GB\""
        guard case .string(let text) = node else {
            throw SettingProblem("\(requirement); this is \(node.typeDescription)")
        }
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        let name = text[digits.endIndex...].drop { $0 == " " }.uppercased()
        guard let unit = units.first(where: { $0.0 == name }), digits.count < 10, let number = Int(digits) else {
            throw SettingProblem("\(requirement); this isn't a whole number with a unit (KB, MB or GB)")
        }
        guard range.contains(number << unit.1) else { throw SettingProblem(requirement) }
        return number << unit.1
    }

    /// Formats a size in the largest unit that divides it evenly.
    static func format(_ bytes: Int) -> String {
        let unit = units.first { bytes % (1 << $0.1) == 0 } ?? ("KB", 10)
        return "\(bytes >> unit.1)\(unit.0)"
    }
}
