using System.Collections.Immutable;

namespace Barnabas.Metadata.Images;

/// <summary>Client quota values by entity. Immutable.</summary>
internal sealed record ClientQuotasImage(ImmutableDictionary<ClientQuotaEntity, ImmutableSortedDictionary<string, double>> Entities)
{
    public static ClientQuotasImage Empty { get; } = new(ImmutableDictionary<ClientQuotaEntity, ImmutableSortedDictionary<string, double>>.Empty);

    /// <summary>A delta passes on the index that it has kept up to date; without one it is built at first use.</summary>
    internal ClientQuotaIndex Index
    {
        get => field ??= Entities.Aggregate(ClientQuotaIndex.Empty, static (index, entry) => index.With(entry.Key, entry.Value));
        init;
    }

    public bool Equals(ClientQuotasImage? other) => Entities == other?.Entities;

    public override int GetHashCode() => Entities.GetHashCode();
}
