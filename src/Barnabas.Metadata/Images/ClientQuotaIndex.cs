using System.Collections.Immutable;

namespace Barnabas.Metadata.Images;

/// <summary>The quotas by user and then by client id, and those of addresses, so that a look-up costs what it finds. Immutable.</summary>
internal sealed record ClientQuotaIndex(
    ImmutableDictionary<QuotaSelector, ImmutableDictionary<QuotaSelector, EntityQuotas>> Users,
    ImmutableDictionary<QuotaSelector, EntityQuotas> Addresses)
{
    public static ClientQuotaIndex Empty { get; } = new([], []);

    /// <summary>Replaces the values of an entity. Empty values remove it.</summary>
    public ClientQuotaIndex With(ClientQuotaEntity entity, ImmutableSortedDictionary<string, double> values)
    {
        var quotas = new EntityQuotas(entity, values);
        if (QuotaSelector.Of(entity, "ip") is { IsSet: true } address)
        {
            return this with { Addresses = Put(Addresses, address, quotas) };
        }

        var user = QuotaSelector.Of(entity, "user");
        var clients = Put(Users.GetValueOrDefault(user, []), QuotaSelector.Of(entity, "client-id"), quotas);
        return this with { Users = clients.IsEmpty ? Users.Remove(user) : Users.SetItem(user, clients) };
    }

    private static ImmutableDictionary<QuotaSelector, EntityQuotas> Put(
        ImmutableDictionary<QuotaSelector, EntityQuotas> table, QuotaSelector key, EntityQuotas quotas) =>
        quotas.Values.IsEmpty ? table.Remove(key) : table.SetItem(key, quotas);
}
