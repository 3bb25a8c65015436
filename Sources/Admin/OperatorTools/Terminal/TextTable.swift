/// Rows of cells, aligned in columns.
package struct TextTable {
    private var rows: [[StyledText]] = []

    package init(header: [String]) { rows.append(header.map { StyledText($0, .faint) }) }

    package mutating func add(_ cells: [StyledText]) { rows.append(cells) }

    /// Renders the rows, none wider than `width`.
    ///
    /// The leftmost columns matter most. To fit, the last column is truncated, then columns are dropped from the right,
    /// and only then is the widest one shrunk.
    package func lines(width: Int, useColour: Bool) -> [String] {
        let widths = columnWidths(fitting: width)
        return rows.map {
            Self.renderRow(Array($0.prefix(widths.count)), widths: widths, maxWidth: width, useColour: useColour)
        }
    }

    private func columnWidths(fitting width: Int) -> [Int] {
        var widths = (0..<(rows.map(\.count).max() ?? 0)).map { column in
            rows.compactMap { $0.indices.contains(column) ? $0[column].width : nil }.max() ?? 0
        }
        while let last = widths.last, Self.totalWidth(widths) > width {
            let available = width - (Self.totalWidth(widths) - last)
            if available >= Self.minLastColumnWidth {
                widths[widths.count - 1] = available
            } else if widths.count > 2 {
                widths.removeLast()
            } else if let widest = widths.indices.max(by: { widths[$0] < widths[$1] }), widths[widest] > 1 {
                widths[widest] -= 1
            } else {
                break
            }
        }
        return widths
    }

    private static let columnSpacing = 2
    /// The last column is dropped rather than truncated below this width.
    private static let minLastColumnWidth = 16

    private static func totalWidth(_ widths: [Int]) -> Int {
        widths.reduce(0, +) + columnSpacing * max(0, widths.count - 1)
    }

    private static func renderRow(
        _ cells: [StyledText], widths: [Int], maxWidth: Int, useColour: Bool
    ) -> String {
        var line = ""
        var used = 0
        for (index, cell) in cells.enumerated() {
            let visible = cell.truncated(to: min(widths[index], maxWidth - used))
            guard visible.width > 0 || used + widths[index] < maxWidth else { break }
            line += visible.rendered(useColour: useColour)
            used += visible.width
            guard cells[(index + 1)...].contains(where: { $0.width > 0 }) else { break }
            let padding = min(widths[index] - visible.width + columnSpacing, maxWidth - used)
            line += String(repeating: " ", count: max(0, padding))
            used += max(0, padding)
        }
        return line
    }
}
