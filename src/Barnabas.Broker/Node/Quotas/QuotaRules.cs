using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Quotas;

/// <summary>Decides which of the quotas applies to a client. Stateless.</summary>
internal static class QuotaRules
{
    /// <summary>
    /// Finds a client's quota for a key, such as <c>producer_byte_rate</c>. The user takes precedence over the client id, and a name over the default. A
    /// default gives each name a quota of its own.
    /// </summary>
    public static Quota? Find(ClientQuotaIndex index, string key, string user, string clientId)
    {
        if (index.Users.IsEmpty)
        {
            return null;
        }

        foreach (QuotaSelector ofUser in (ReadOnlySpan<QuotaSelector>)[new(IsSet: true, user), QuotaSelector.Default, QuotaSelector.Unset])
        {
            if (!index.Users.TryGetValue(ofUser, out var clients))
            {
                continue;
            }

            foreach (QuotaSelector ofClient in (ReadOnlySpan<QuotaSelector>)[new(IsSet: true, clientId), QuotaSelector.Default, QuotaSelector.Unset])
            {
                if (clients.TryGetValue(ofClient, out EntityQuotas quotas) && quotas.Values.TryGetValue(key, out double limit) && limit > 0)
                {
                    return new(limit, ofUser.IsSet ? user : null, ofClient.IsSet ? clientId : null);
                }
            }
        }

        return null;
    }
}
