using System.Runtime.InteropServices;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>Builds a <see cref="QueueMistake"/> into a broker by changing the requests or responses of a real handler.</summary>
internal sealed class SabotagedShareHandler(IApiHandler real, QueueMistake mistake) : IApiHandler
{
    public ApiKey Key => real.Key;

    public short LowestVersion => real.LowestVersion;

    public short HighestVersion => real.HighestVersion;

    public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body) => (mistake, Key) switch
    {
        (QueueMistake.ReleasesOnRenew, _) => ReplaceAsync(context, body, AcknowledgeType.Renew, AcknowledgeType.Release),
        (QueueMistake.DropsDeadLetters, _) => ReplaceAsync(context, body, AcknowledgeType.Reject, AcknowledgeType.Accept),
        (QueueMistake.DropsSilently, _) => ReplaceAsync(context, body, AcknowledgeType.Reject, AcknowledgeType.Gap),
        (QueueMistake.RejectsOnRelease, _) => ReplaceAsync(context, body, AcknowledgeType.Release, AcknowledgeType.Reject),
        (QueueMistake.IgnoresAcquireMode, ApiKey.ShareFetch) =>
            real.HandleChangedAsync<ShareFetchRequest>(context, body, static request => request.ShareAcquireMode = 0),
        (QueueMistake.CountsTwice, ApiKey.ShareFetch) => CountTwiceAsync(context, body),
        (QueueMistake.SkipsHoles, ApiKey.ReadShareGroupState) => SkipHolesAsync(context, body),
        (QueueMistake.ForgetsBatches, ApiKey.WriteShareGroupState) => ChangeWritesAsync(context, body, static write => write.StateBatches = []),
        (QueueMistake.ForgetsProgress, ApiKey.ReadShareGroupStateSummary) => ForgetProgressAsync(context, body),
        _ => real.HandleAsync(context, body),
    };

    private ValueTask<IResponse?> ReplaceAsync(RequestContext context, ReadOnlyMemory<byte> body, AcknowledgeType sent, AcknowledgeType applied)
    {
        return Key switch
        {
            ApiKey.ShareFetch => real.HandleChangedAsync<ShareFetchRequest>(context, body, request => Replace(Acknowledgement.In(request))),
            ApiKey.ShareAcknowledge => real.HandleChangedAsync<ShareAcknowledgeRequest>(context, body, request => Replace(Acknowledgement.In(request))),
            _ => real.HandleAsync(context, body),
        };

        void Replace(IEnumerable<Acknowledgement> ranges)
        {
            foreach (Acknowledgement range in ranges)
            {
                CollectionsMarshal.AsSpan(range.Types).Replace((sbyte)sent, (sbyte)applied);
            }
        }
    }

    private ValueTask<IResponse?> ChangeWritesAsync(
        RequestContext context, ReadOnlyMemory<byte> body, Action<WriteShareGroupStateRequest.PartitionData> change) =>
        real.HandleChangedAsync<WriteShareGroupStateRequest>(context, body, request => request.Topics.ForEach(topic => topic.Partitions.ForEach(change)));

    private async ValueTask<IResponse?> CountTwiceAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        var response = await real.HandleAsync(context, body);
        foreach (var partition in (response as ShareFetchResponse)?.Responses.SelectMany(static topic => topic.Partitions) ?? [])
        {
            partition.AcquiredRecords.ForEach(static range => range.DeliveryCount++);
        }

        return response;
    }

    /// <summary>The stored state stays right, or its leader would load it again and fail another check first.</summary>
    private async ValueTask<IResponse?> ForgetProgressAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        var response = await real.HandleAsync(context, body);
        foreach (var summary in (response as ReadShareGroupStateSummaryResponse)?.Results.SelectMany(static topic => topic.Partitions) ?? [])
        {
            summary.StartOffset = Math.Min(summary.StartOffset, 0);
            summary.DeliveryCompleteCount = 0;
        }

        return response;
    }

    private async ValueTask<IResponse?> SkipHolesAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        var response = await real.HandleAsync(context, body);
        foreach (var state in (response as ReadShareGroupStateResponse)?.Results.SelectMany(static topic => topic.Partitions) ?? [])
        {
            const sbyte Archived = 4;
            long next = state.StartOffset;
            foreach (var batch in state.StateBatches.ToArray())
            {
                if (batch.FirstOffset > next)
                {
                    int index = state.StateBatches.IndexOf(batch);
                    state.StateBatches.Insert(index, new() { FirstOffset = next, LastOffset = batch.FirstOffset - 1, DeliveryState = Archived });
                }

                next = batch.LastOffset + 1;
            }
        }

        return response;
    }
}
