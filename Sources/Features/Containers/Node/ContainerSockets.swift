internal import Glibc

/// The TCP ports on which the programs in a running container listen.
///
/// pasta accepts every connection to a container's port, so connecting says nothing about the program.
package struct ContainerSockets: Sendable {
    /// The port that Bramble passes connections to.
    let port: UInt16
    let listening: Set<UInt16>

    /// Whether a program listens on the app's port.
    package var isListening: Bool { listening.contains(port) }

    /// Says why a container doesn't answer, and what to do. `sockets` is nil if it isn't running.
    static func diagnosis(_ sockets: Self?, hasCommand: Bool) -> String {
        guard let sockets, let other = sockets.listening.min() else {
            return "its program has ended, or listens on no port"
                + (hasCommand ? "" : ". If the image is only a runtime, set the app's command")
        }
        return sockets.isListening
            ? "its program listens, but fails its check"
            : "its container listens on port \(other), not on \(sockets.port). Set the app's port"
    }

    /// Reads the sockets of an app's container; nil if that isn't running. The files are in memory.
    package init?(of app: String) {
        let words = Self.text(of: "/run/bramble-containers/\(app)/listener").split(whereSeparator: \.isWhitespace)
        guard words.count == 2, let process = UInt32(words[0]), let port = UInt16(words[1]) else { return nil }
        self.port = port
        listening = Set(
            ["tcp", "tcp6"].flatMap { Self.listeningPorts(in: Self.text(of: "/proc/\(process)/net/\($0)")) })
    }

    /// Parses the start of `/proc/net/tcp`.
    static func listeningPorts(in table: String) -> [UInt16] {
        table.split(separator: "\n").compactMap { line in
            let fields = line.split(separator: " ")
            guard fields.count > 3, fields[3] == "0A" else { return nil }
            return fields[1].split(separator: ":").last.flatMap { UInt16($0, radix: 16) }
        }
    }

    /// Returns the first page of a file. The kernel lists the listening sockets before the connections.
    private static func text(of path: String) -> String {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return "" }
        defer { close(file) }
        var bytes = [UInt8](repeating: 0, count: 4096)
        let count = read(file, &bytes, 4096)
        return String(decoding: bytes.prefix(max(0, count)), as: UTF8.self)
    }
}
