using Barnabas.Client.Administration;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Operations.Topics;

/// <summary>Asks the backup for a restore point. Every failure of the cluster is a result, not an exception. Stateless.</summary>
internal static class RestorePoints
{
    private const int Tag = ExtensionTags.RestorePoint;

    /// <summary>Lets the broker's own reason arrive after the timeout.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// A saved point began after this call, so it has every record of the topic that was committed before. Needs Delete on the
    /// topic or the cluster.
    /// </summary>
    public static Task<PointResult> SaveAsync(
        AdminClient admin, string topic, TimeSpan timeout, TimeProvider time, CancellationToken cancellation) =>
        SaveAsync(admin, new PointQuery { Topic = topic }, timeout, time, cancellation);

    /// <summary>If the query has ends, an earlier point with those may be the result, when a new one would mean waiting.</summary>
    public static async Task<PointResult> SaveAsync(
        AdminClient admin, PointQuery query, TimeSpan timeout, TimeProvider time, CancellationToken cancellation) =>
        await AskAsync(admin.Cluster, query, timeout, saves: true, time, cancellation).ConfigureAwait(false)
        ?? new PointResult(PointOutcome.NotInTime) { Reason = "The broker that leads the backup did not respond in time." };

    /// <summary>Whether the topic has a backup, of which the caller may ask for a point. Null if no broker has said so in time.</summary>
    public static async Task<bool?> CanSaveAsync(
        AdminClient admin, string topic, TimeSpan timeout, TimeProvider time, CancellationToken cancellation) =>
        await AskAsync(admin.Cluster, new PointQuery { Topic = topic }, timeout, saves: false, time, cancellation).ConfigureAwait(false) is { } result
            ? result.Outcome == PointOutcome.NotInTime
            : null;

    /// <summary>Returns null if the responsible broker has not responded.</summary>
    private static async Task<PointResult?> AskAsync(
        ClusterClient cluster, PointQuery query, TimeSpan timeout, bool saves, TimeProvider time, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(saves ? timeout + Grace : timeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        long began = time.GetTimestamp();
        int? leader = null;
        try
        {
            for (int attempt = 0; ; attempt++)
            {
                // The first broker usually names another, which is no reason to wait.
                await Task.Delay(attempt < 2 ? TimeSpan.Zero : Backoff, time, limit.Token).ConfigureAwait(false);
                query.TimeoutMs = saves ? (int)Math.Clamp((timeout - time.GetElapsedTime(began)).TotalMilliseconds, 1, int.MaxValue) : 0;
                try
                {
                    PointReply? reply = await SendAsync(cluster, leader, query, limit.Token).ConfigureAwait(false);
                    if (reply is not { LeaderId: >= 0 })
                    {
                        return ResultOf(reply);
                    }

                    leader = reply.LeaderId;
                }
                catch (KafkaException failure) when (saves && failure.Code.IsRetriable)
                {
                    cluster.RequestUpdate();
                    leader = null;
                }
            }
        }
        catch (Exception failure) when (failure is KafkaException or ProtocolException)
        {
            // Such as a broker that is too old for DescribeCluster. The caller's next request reports anything worse.
            return new PointResult(PointOutcome.Unsupported);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private static async Task<PointReply?> SendAsync(ClusterClient cluster, int? leader, PointQuery query, CancellationToken limit)
    {
        const ApiKey Key = ApiKey.DescribeCluster;
        var request = new DescribeClusterRequest { UnknownTaggedFields = [ExtensionField.Of(Tag, query)] };
        await cluster.RequireBrokersAsync(limit).ConfigureAwait(false);
        if (leader is { } known && !cluster.View.Brokers.ContainsKey(known))
        {
            await cluster.RefreshAsync(limit).ConfigureAwait(false);
        }

        // A held request delays all later ones on its connection, so it does not use the ordinary one.
        TimeSpan held = TimeSpan.FromMilliseconds(query.TimeoutMs) + (2 * Grace);
        using var answer = await (query.TimeoutMs == 0 && leader is null
            ? cluster.AskHedgedAsync<DescribeClusterResponse>(Key, _ => request, limit)
            : cluster.AskAsync<DescribeClusterResponse>(
                leader ?? cluster.LeastLoaded(), Key, _ => request, limit, timeout: held, isCoordination: true)).ConfigureAwait(false);
        return ExtensionField.Find<PointReply>(Tag, answer.Response.UnknownTaggedFields);
    }

    private static PointResult ResultOf(PointReply? reply) => reply is null || !Enum.IsDefined((PointOutcome)reply.Outcome)
        ? new PointResult(PointOutcome.Unsupported)
        : new PointResult((PointOutcome)reply.Outcome)
        {
            Round = reply.Round,
            IsConsistent = reply.IsConsistent,
            Ends = reply.Ends,
            Reason = reply.Reason,
            HistoryMs = reply.HistoryMs,
            DeletedMs = reply.DeletedMs,
        };
}
