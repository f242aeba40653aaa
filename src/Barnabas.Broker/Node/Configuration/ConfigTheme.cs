namespace Barnabas.Broker.Configuration;

/// <summary>Related keys, with their heading in the documentation.</summary>
internal sealed record ConfigTheme(string Title, IReadOnlyList<ConfigDefinition> Definitions);
