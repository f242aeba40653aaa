using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Operations.Lag;
using Barnabas.Protocol.History;

namespace Barnabas.Operations.Status;

/// <summary>The lines of <c>barnabas why</c> about the present: a topic's problems, and lags. Stateless.</summary>
internal static class PresentState
{
    /// <summary>Also says what could not be read.</summary>
    public static async Task<(List<HistoryEvent> Events, string? Gap)> FindAsync(
        IAdminClient admin, Func<Task<ClusterStatus>> check, HistoryQuery query, LagEvents.AgeLookup findAges, long nowMs,
        CancellationToken cancellation, bool mayHaveGroups = false)
    {
        ClusterStatus? status;
        try
        {
            status = query.Kind == HistoryKind.Topic ? await check().ConfigureAwait(false) : null;
        }
        catch (KafkaException failure)
        {
            return ([], $"The present problems and offsets are unknown. {failure.Message}");
        }

        // Without a controller the metadata names dead leaders, and the failure to reach one would mislead.
        if (status is { Facts.LacksController: true })
        {
            return ([.. status.EventsOf(query)], "The present offsets are unknown, because there is no controller.");
        }

        var (lags, gap) = await LagEvents.FindAsync(admin, query, findAges, nowMs, cancellation, mayHaveGroups).ConfigureAwait(false);
        return ([.. lags, .. status?.EventsOf(query) ?? []], gap);
    }
}
