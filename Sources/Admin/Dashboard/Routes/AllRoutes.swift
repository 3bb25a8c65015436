extension Route {
    /// The routes of all areas.
    static let all: [Route] = areas.flatMap { $0 }

    private static let areas: [[Route]] = [
        SiteRoutes.all, AppRoutes.all, SourceRoutes.all, WebhookRoutes.all,
        StatusRoutes.all,
        AlertRoutes.all, NightlyRoutes.all, MirrorRoutes.all,
        NodeRoutes.all, LogRoutes.all, DrillRoutes.all,
        SettingsRoutes.all, CertificateRoutes.all, TunnelRoutes.all, HomeRoutes.all, InternetRoutes.all,
        TelemetryRoutes.all,
        BackupRoutes.all,
        RestoreRoutes.all, UpdateRoutes.all,
        SessionRoutes.all, PasswordRoutes.all, TokenRoutes.all,
    ]
}
