internal import Wire

/// The row of the settings table for mirrors.
extension SettingDefinition {
    /// `[[mirror]]`
    static let mirror: [Self] = [
        Self(
            "mirror", .sections("[[mirror]]", SectionField.mirror, defaults: Configuration.Mirror()),
            [.secret, .reloadable, .credential], read: { $0.readMirrors(&$1) }, format: { TOMLNode.list($0.mirrors) },
            copy: { $0.mirrors = $1.mirrors }, help: "an S3 bucket that has [a copy of a site](mirror.md)",
            comment: "An S3 bucket that is kept equal to your site, without its private pages. If it isn't at AWS, add "
                + "the provider's URL as endpoint.\n")
    ].map { $0.onlyForRoot("A mirror's settings decide what its key overwrites, so only root may change them.") }
}

extension SectionField<Configuration.Mirror> {
    /// `[[mirror]]`
    static let mirror: [Self] = identity + bucketFields(isRequired: true) + schedule

    private static let identity: [Self] = [
        Self(
            "name", \.name, .string(Configuration.App.parseName), isRequired: true, example: "\"spare\"",
            help: "what you call it: lowercase letters, digits and hyphens"),
        Self(
            "site", \.site, .optional(.string(SettingParser.hostName) { $0.description }),
            defaultDescription: "the main site", help: "the site that is copied: `\"blog.example.org\"`"),
    ]

    private static let schedule: [Self] = [
        Self(
            "interval", \.interval, .duration(from: .seconds(1), to: .seconds(86400)),
            help: "how often the bucket is checked for changes that others made")
    ]
}
