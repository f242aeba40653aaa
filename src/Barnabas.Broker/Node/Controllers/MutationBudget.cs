using Barnabas.Broker.Quotas;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Controllers;

/// <summary>Applies a client's <c>controller_mutation_rate</c> to one request, on the active controller (KIP-599). Owned by the request.</summary>
internal sealed class MutationBudget(MutationQuotas quotas, Quota quota, bool isStrict)
{
    /// <summary>How long the client has to wait.</summary>
    public int DelayMs { get; private set; }

    /// <summary>Returns null if the client has no limit.</summary>
    public static MutationBudget? Of(MutationQuotas quotas, RequestContext client) =>
        quotas.Find(client.Connection.Principal.Name, client.ClientId) is { } quota ? new(quotas, quota, LenientVersionOf(client) is null) : null;

    /// <summary>
    /// Older clients do not know THROTTLING_QUOTA_EXCEEDED, so their requests are carried out and they are delayed afterwards. For these, returns the last
    /// version that is treated this way.
    /// </summary>
    public static short? LenientVersionOf(RequestContext client) => (client.ApiKey, client.ApiVersion) switch
    {
        (ApiKey.CreateTopics, <= 5) => 5,
        (ApiKey.DeleteTopics, <= 4) => 4,
        (ApiKey.CreatePartitions, <= 2) => 2,
        _ => null,
    };

    /// <summary>Counts the partitions that one topic gains or loses, or refuses them.</summary>
    public ApiError Admit(int partitions)
    {
        bool isAdmitted = quotas.TryRecord(quota, partitions, isStrict);
        if (!isAdmitted || !isStrict)
        {
            DelayMs = quotas.DelayMs(quota);
        }

        return isAdmitted ? ApiError.None : new(ErrorCode.ThrottlingQuotaExceeded, $"The client is above its controller_mutation_rate. Try again in {DelayMs} ms.");
    }
}
