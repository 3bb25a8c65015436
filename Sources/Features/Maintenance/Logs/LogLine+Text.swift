internal import ControlAPI
internal import Glibc
internal import Settings

extension LogLine {
    /// The line for a terminal or a text file: local time, node, level and message. The node's name is padded to
    /// `nodeWidth`.
    func text(nodeWidth: Int = 0) -> String {
        var (time, parts) = (time_t(clamping: timeMilliseconds / 1000), tm())
        var buffer = [CChar](repeating: 0, count: 40)
        let count = localtime_r(&time, &parts) == nil ? 0 : strftime(&buffer, buffer.count, "%F %T", &parts)
        let date = String(decoding: buffer.prefix(count).map { UInt8(bitPattern: $0) }, as: UTF8.self)
        func pad(_ text: String, _ width: Int) -> String {
            text + String(repeating: " ", count: max(0, width - text.count))
        }
        let columns = [date, pad(node, nodeWidth), pad(level.rawValue, 7), message].filter { !$0.isEmpty }
        return TerminalText.escape(columns.joined(separator: "  "))
    }
}
