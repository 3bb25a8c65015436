internal import ServiceLifecycle

extension ServiceGroupConfiguration.ServiceConfiguration {
    /// Configures a service under the name of its type.
    ///
    /// The library's default name is a description of the whole value. Building those by reflection is slow, and
    /// they include the settings.
    static func named(_ service: any Service, onSuccess: TerminationBehavior = .cancelGroup) -> Self {
        let serviceType: Any.Type = type(of: service)
        return Self(service: service, successTerminationBehavior: onSuccess, serviceName: "\(serviceType)")
    }
}
