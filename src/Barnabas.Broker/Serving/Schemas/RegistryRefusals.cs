using Barnabas.Schemas.Rest;

namespace Barnabas.Broker.Schemas;

/// <summary>The responses for calls that the broker, not the registry's rules, refuses. Each reason is a clause without a full stop.</summary>
internal static class RegistryRefusals
{
    private const int NotPermitted = 42205;

    public static RegistryResponse ReadOnly(string reason) => RegistryErrors.Of(NotPermitted, $"The schema registry is read-only, because {reason}.");

    public static RegistryResponse Unavailable(string reason) => RegistryErrors.Unavailable($"The schema registry is not available: {reason}.");

    public static RegistryResponse Unusable(string reason) => RegistryErrors.StoreFailed($"The schema registry cannot be used, because {reason}.");

    public static RegistryResponse Uncertain(string reason) => RegistryErrors.TimedOut($"The change may or may not have been made: {reason}.");

    public static RegistryResponse Absent(bool isBroker) => RegistryErrors.Of(404, isBroker
        ? "This broker has no schema registry, because barnabas.schema.registry.enable is false."
        : "This node is only a controller, and has no schema registry. Use a broker.");
}
