namespace Barnabas.Broker.Configuration;

/// <summary>The value of a key, or one that would apply if the values before it were not set. The value is null if it is sensitive.</summary>
internal sealed record ConfigSynonym(string Name, string? Value, ConfigSource Source);
