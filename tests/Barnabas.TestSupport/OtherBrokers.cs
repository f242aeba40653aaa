namespace Barnabas.Tests;

/// <summary>Makes the tests of services and of the outbox use running brokers. The latter delete all topics there.</summary>
public static class OtherBrokers
{
    public const string Variable = "BARNABAS_DISPOSABLE_BROKERS";

    public static string? Address { get; } = Environment.GetEnvironmentVariable(Variable);
}
