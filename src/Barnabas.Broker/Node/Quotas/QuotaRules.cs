using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Quotas;

/// <summary>The limits that are set for one key, such as <c>producer_byte_rate</c>, arranged for finding the most specific one. Immutable.</summary>
internal sealed class QuotaRules
{
    private static readonly Selector Default = new(IsSet: true, null);
    private static readonly Selector Unset = new(IsSet: false, null);

    private readonly Dictionary<(Selector User, Selector Client), double> _limits = [];

    public QuotaRules(ClientQuotasImage image, string key)
    {
        Image = image;
        foreach (var (entity, values) in image.Entities)
        {
            if (values.TryGetValue(key, out double limit) && limit > 0)
            {
                _limits[(SelectorOf(entity, "user"), SelectorOf(entity, "client-id"))] = limit;
            }
        }
    }

    /// <summary>The metadata that the rules were read from.</summary>
    public ClientQuotasImage Image { get; }

    /// <summary>
    /// Finds a client's quota. The user takes precedence over the client id, and a name over the default. A default gives each name a quota of its own.
    /// </summary>
    public Quota? Find(string user, string clientId)
    {
        if (_limits.Count == 0)
        {
            return null;
        }

        foreach (Selector ofUser in (ReadOnlySpan<Selector>)[new(IsSet: true, user), Default, Unset])
        {
            foreach (Selector ofClient in (ReadOnlySpan<Selector>)[new(IsSet: true, clientId), Default, Unset])
            {
                if (_limits.TryGetValue((ofUser, ofClient), out double limit))
                {
                    return new(limit, ofUser.IsSet ? user : null, ofClient.IsSet ? clientId : null);
                }
            }
        }

        return null;
    }

    private static Selector SelectorOf(ClientQuotaEntity entity, string type) =>
        entity.Parts.Where(part => part.Key == type).Select(static part => new Selector(IsSet: true, part.Value)).FirstOrDefault(Unset);

    private readonly record struct Selector(bool IsSet, string? Name);
}
