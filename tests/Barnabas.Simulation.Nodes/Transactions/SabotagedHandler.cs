using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>Builds a <see cref="Mistake"/> into a broker by changing what a real handler is asked, or what it answers.</summary>
internal sealed class SabotagedHandler(IApiHandler real, Mistake mistake, Process process) : IApiHandler
{
    private static readonly TimeSpan Lateness = TimeSpan.FromMilliseconds(300);

    /// <summary>The latest epoch that EndTxn has given to each producer id.</summary>
    private readonly Dictionary<long, short> _epochs = [];

    public ApiKey Key => real.Key;

    public short LowestVersion => real.LowestVersion;

    public short HighestVersion => real.HighestVersion;

    public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body) => (mistake, Key) switch
    {
        (Mistake.ForgetsAborted, ApiKey.Fetch) => ForgetAbortedAsync(context, body),
        (Mistake.FlipsMarkers, ApiKey.WriteTxnMarkers) =>
            real.HandleChangedAsync<WriteTxnMarkersRequest>(
                context, body, static request => request.Markers.ForEach(static marker => marker.TransactionResult = false)),
        (Mistake.AbortsCommits, ApiKey.EndTxn) => real.HandleChangedAsync<EndTxnRequest>(context, body, static request => request.Committed = false),
        (Mistake.RepeatsMarkers, ApiKey.WriteTxnMarkers) => RepeatAsync(context, body.ToArray()),
        (Mistake.DropsMarkers, ApiKey.WriteTxnMarkers) => new(Acknowledge(WriteTxnMarkersRequest.Decode(body, context.ApiVersion))),
        (Mistake.IgnoresEpochOfEnd, ApiKey.EndTxn) => EndCurrentAsync(context, body),
        (Mistake.IgnoresRequireStable, ApiKey.OffsetFetch) =>
            real.HandleChangedAsync<OffsetFetchRequest>(context, body, static request => request.RequireStable = false),
        (Mistake.IgnoresRequireStable, ApiKey.WriteTxnMarkers) => DelayAsync(context, body),
        (Mistake.IgnoresEpochOfMember, ApiKey.TxnOffsetCommit) =>
            real.HandleChangedAsync<TxnOffsetCommitRequest>(context, body, static request => (request.MemberId, request.GenerationId) = ("", -1)),
        _ => real.HandleAsync(context, body),
    };

    private static WriteTxnMarkersResponse Acknowledge(WriteTxnMarkersRequest request) => new()
    {
        Markers = request.Markers.ConvertAll(static marker => new WriteTxnMarkersResponse.WritableTxnMarkerResult
        {
            ProducerId = marker.ProducerId,
            Topics = marker.Topics.ConvertAll(static topic => new WriteTxnMarkersResponse.WritableTxnMarkerTopicResult
            {
                Name = topic.Name,
                Partitions = topic.PartitionIndexes.ConvertAll(static index => new WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult { PartitionIndex = index }),
            }),
        }),
    };

    private async ValueTask<IResponse?> ForgetAbortedAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        var response = await real.HandleAsync(context, body);
        (response as FetchResponse)?.Responses.ForEach(static topic => topic.Partitions.ForEach(static partition => partition.AbortedTransactions?.Clear()));
        return response;
    }

    private ValueTask<IResponse?> RepeatAsync(RequestContext context, byte[] body)
    {
        var later = new RequestContext(Key, context.ApiVersion, context.CorrelationId, context.ClientId, context.Connection, origin: null, context.Threads);
        process.In(Lateness, () => _ = real.HandleAsync(later, body).AsTask());
        return real.HandleAsync(context, body);
    }

    /// <summary>No mistake in itself. But in a run without faults, a marker is nearly always there before a client can ask.</summary>
    private async ValueTask<IResponse?> DelayAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        await Task.Delay(Lateness, new SimulatedTime(process));
        return await real.HandleAsync(context, body);
    }

    private async ValueTask<IResponse?> EndCurrentAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        var response = await real.HandleChangedAsync<EndTxnRequest>(
            context, body, request => request.ProducerEpoch = Math.Max(request.ProducerEpoch, _epochs.GetValueOrDefault(request.ProducerId)));
        if (response is EndTxnResponse { ErrorCode: ErrorCode.None } ended)
        {
            _epochs[ended.ProducerId] = ended.ProducerEpoch;
        }

        return response;
    }
}
