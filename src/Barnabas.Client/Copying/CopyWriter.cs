using System.Collections.Concurrent;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Copying;

/// <summary>
/// Sends copy requests to the partitions' leaders. An append succeeds only at the expected log end, so repeating it duplicates
/// nothing. Nothing is retried here. Thread-safe.
/// </summary>
internal sealed class CopyWriter(ClusterClient cluster)
{
    private const int MaxRequestBytes = 4 << 20;
    private const int CommitTimeoutMs = 15_000;
    private const short AcksAll = -1;
    private const short FirstProduceWithTopicIds = 13;
    private const short FirstApiVersionsWithTags = 3;

    private readonly ConcurrentDictionary<TopicPartition, int> _leaders = new();

    /// <summary>Makes one attempt for each partition, and returns the results in the same order. Throws only if it is cancelled.</summary>
    public async Task<CopyResult[]> AppendAsync(IReadOnlyList<CopyAppend> appends, CancellationToken cancellation)
    {
        var failures = await FindLeadersAsync(appends, cancellation).ConfigureAwait(false);
        var results = new CopyResult[appends.Count];
        List<Request> requests = [];
        Dictionary<int, Request> unfilled = [];
        foreach (var (index, append) in appends.Index())
        {
            if (!_leaders.TryGetValue(append.Partition, out int leader))
            {
                results[index] = ResultOf(failures.GetValueOrDefault(append.Partition) ?? new KafkaException(ErrorCode.LeaderNotAvailable));
                continue;
            }

            int size = append.Batches?.Size ?? 0;
            if (!unfilled.TryGetValue(leader, out Request? request) || request.Size + size > MaxRequestBytes)
            {
                request = new Request(leader);
                unfilled[leader] = request;
                requests.Add(request);
            }

            request.Appends.Add((index, append));
            request.Size += size;
        }

        await Task.WhenAll(requests.Select(request => SendAsync(request, results, cancellation))).ConfigureAwait(false);
        return results;
    }

    /// <summary>Asks every broker whether it takes copies. One that does not would accept local writes if it became the leader.</summary>
    /// <exception cref="KafkaException">The cluster refuses the login.</exception>
    public async Task<CopySupport> CheckAsync(CancellationToken cancellation)
    {
        ClusterView view = await cluster.RefreshAsync(cancellation).ConfigureAwait(false);
        int[] brokers = [.. view.Brokers.Keys.Order()];
        double?[] answers = await Task.WhenAll(brokers.Select(broker => CopyRateAsync(broker, cancellation))).ConfigureAwait(false);
        return new CopySupport(
            Lacking: [.. brokers.Where((_, index) => answers[index] == 0)],
            Unreachable: [.. brokers.Where((_, index) => answers[index] is null)],
            Quota: answers.Min() ?? double.PositiveInfinity);
    }

    private static CopyResult ResultOf(KafkaException failure) => new(failure.Code, -1, failure.Message);

    private static CopyResult ResultOf(ProduceResponse.PartitionProduceResponse? answer) => answer?.ErrorCode switch
    {
        null => new CopyResult(ErrorCode.UnknownServerError, -1, "The broker's response has no result for the partition."),
        ErrorCode.None => new CopyResult(ErrorCode.None, answer.BaseOffset, null),
        ErrorCode.OffsetOutOfRange => new CopyResult(answer.ErrorCode, answer.BaseOffset, answer.ErrorMessage),
        _ => new CopyResult(answer.ErrorCode, -1, answer.ErrorMessage ?? answer.ErrorCode.Facts.Message),
    };

    private static ProduceRequest Build(Request request, short version)
    {
        if (version < FirstProduceWithTopicIds)
        {
            throw new KafkaException(ErrorCode.UnsupportedVersion, $"Broker {request.Leader} takes no copies.");
        }

        var topics =
            from part in request.Appends
            group part.Append by part.Append.TopicId into topic
            select new ProduceRequest.TopicProduceData { TopicId = topic.Key, PartitionData = [.. topic.Select(DataOf)] };
        return new ProduceRequest { Acks = AcksAll, TimeoutMs = CommitTimeoutMs, TopicData = [.. topics] };
    }

    private static ProduceRequest.PartitionProduceData DataOf(CopyAppend append)
    {
        CopyBatches batches = append.Batches ?? new CopyBatches(CopyEnvelope.AnyEnd, CopyEnvelope.AnyEnd);
        return new()
        {
            Index = append.Partition.Partition,
            Records = new RecordData(batches.Enclose(append.Setting)),
            UnknownTaggedFields = ArrivalField.Append(fields: null, batches.Arrival),
        };
    }

    /// <summary>Looks up the leaders that are not known, and returns why some are still not.</summary>
    private async Task<Dictionary<TopicPartition, KafkaException>> FindLeadersAsync(
        IReadOnlyList<CopyAppend> appends, CancellationToken cancellation)
    {
        TopicPartition[] unknown = [.. appends.Select(static append => append.Partition).Where(key => !_leaders.ContainsKey(key))];
        if (unknown.Length == 0)
        {
            return [];
        }

        var places = new PlacementResult<TopicPartition>();
        try
        {
            await new LeaderPlacement(cluster).LocateAsync(unknown, places, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException failure)
        {
            return unknown.Distinct().ToDictionary(static partition => partition, _ => failure);
        }

        foreach (var (leader, partitions) in places.Brokers)
        {
            partitions.ForEach(partition => _leaders[partition] = leader);
        }

        return places.Failures;
    }

    private async Task SendAsync(Request request, CopyResult[] results, CancellationToken cancellation)
    {
        Dictionary<(Guid, int), ProduceResponse.PartitionProduceResponse> answers = [];
        KafkaException? failure = null;
        try
        {
            using var answer = await cluster
                .AskAsync<ProduceResponse>(request.Leader, ApiKey.Produce, version => Build(request, version), cancellation).ConfigureAwait(false);
            foreach (var topic in answer.Response.Responses)
            {
                topic.PartitionResponses.ForEach(partition => answers[(topic.TopicId, partition.Index)] = partition);
            }
        }
        catch (KafkaException e)
        {
            failure = e;
        }

        foreach (var (index, append) in request.Appends)
        {
            var key = (append.TopicId, append.Partition.Partition);
            results[index] = failure is null ? ResultOf(answers.GetValueOrDefault(key)) : ResultOf(failure);
            if (results[index].Error is not (ErrorCode.None or ErrorCode.OffsetOutOfRange))
            {
                _leaders.TryRemove(append.Partition, out _);
            }
        }
    }

    /// <summary>The bytes a second that a broker takes from this client: 0 if it takes no copies, and null if it does not respond.</summary>
    private async Task<double?> CopyRateAsync(int broker, CancellationToken cancellation)
    {
        try
        {
            using var answer = await cluster
                .AskAsync<ApiVersionsResponse>(broker, ApiKey.ApiVersions, Question, cancellation, FirstApiVersionsWithTags).ConfigureAwait(false);
            return CopyEnvelope.QuotaIn(answer.Response.UnknownTaggedFields) ?? 0;
        }
        catch (KafkaException failure) when (failure.IsRetriable)
        {
            return null;
        }

        static ApiVersionsRequest Question(short version) => version < FirstApiVersionsWithTags ? new() : new()
        {
            ClientSoftwareName = ClientSoftware.Name,
            ClientSoftwareVersion = ClientSoftware.Version,
            UnknownTaggedFields = CopyEnvelope.SupportField(),
        };
    }

    /// <summary>The appends for one request, each with its place among the results.</summary>
    private sealed class Request(int leader)
    {
        public int Leader => leader;

        public List<(int Index, CopyAppend Append)> Appends { get; } = [];

        public long Size { get; set; }
    }
}
