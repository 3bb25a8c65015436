internal import Wire

/// A builder for a page in the Prometheus text format.
package struct MetricsPage {
    package private(set) var text = ""

    package init() {}

    /// Starts a metric family.
    package mutating func addFamily(_ name: String, _ type: String, _ help: String) {
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(type)\n"
    }

    /// Adds a sample to the current family.
    package mutating func addSample(_ name: String, _ labels: KeyValuePairs<String, String>, _ value: Double) {
        addSample(name, Array(labels), value)
    }

    /// Adds a sample whose labels are built at run time.
    package mutating func addSample(_ name: String, _ labels: [(key: String, value: String)], _ value: Double) {
        let list = labels.map { "\($0.key)=\"\(Self.escape($0.value))\"" }.joined(separator: ",")
        text += "\(name)\(list.isEmpty ? "" : "{\(list)}") \(Self.format(value))\n"
    }

    /// Adds a family with a single unlabelled gauge.
    package mutating func addGauge(_ name: String, _ help: String, _ value: Double) {
        addFamily(name, "gauge", help)
        addSample(name, [:], value)
    }

    private static func escape(_ text: String) -> String {
        text.reduce(into: "") { result, character in
            switch character {
            case "\\": result += "\\\\"
            case "\"": result += "\\\""
            case "\n": result += "\\n"
            default: result.append(character)
            }
        }
    }

    private static func format(_ value: Double) -> String {
        value == value.rounded() && abs(value) < 1e15 ? "\(Int64(value))" : "\(value)"
    }
}

extension Duration {
    /// The duration in seconds.
    package var seconds: Double { Double(wholeNanoseconds) / 1e9 }
}
