/// What a form needs to know about a type.
extension SettingType {
    /// The type's name in the API.
    public var name: String {
        switch self {
        case .boolean: "boolean"
        case .integer: "integer"
        case .duration: "duration"
        case .size: "size"
        case .choice: "choice"
        case .string: "string"
        case .list: "list"
        case .stringOrList: "string_or_list"
        case .table: "table"
        case .sections: "sections"
        }
    }

    /// The lowest and the highest value, as a person would write them; nil for a type without a range.
    public var limits: (min: String, max: String)? {
        switch self {
        case .integer(let range): ("\(range.lowerBound)", "\(range.upperBound)")
        case .duration(let range):
            (DurationFormat.formatExactly(range.lowerBound), DurationFormat.formatExactly(range.upperBound))
        case .size(let range): (SizeFormat.format(range.lowerBound), SizeFormat.format(range.upperBound))
        default: nil
        }
    }
}
