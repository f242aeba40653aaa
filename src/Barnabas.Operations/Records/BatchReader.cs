using Barnabas.Client;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Operations.Status;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Records;

/// <summary>
/// Reads a few batches from each of many partitions, with one request to each leader and isolation level. Unlike
/// a consumer, it needs no connection or lookup of its own. Thread-safe.
/// </summary>
internal sealed class BatchReader(ClusterClient cluster, TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
{
    /// <summary>The last version of Fetch that identifies topics by name.</summary>
    private const short VersionWithNames = 12;

    /// <summary>A broker waits only if it has to download the records from an object store.</summary>
    private const int RemoteWaitMs = 500;

    private readonly StatusCalls _calls = new(cluster, timeout, time, cancellation);

    /// <summary>The partitions of other topics fail without a request.</summary>
    public Func<string, bool> MayRead { get; init; } = static _ => true;

    /// <summary>Returns the error of each partition that could not be read.</summary>
    /// <param name="places">At most one for each partition.</param>
    /// <param name="maxBytes">For each leader's response, whose first batch may be larger.</param>
    /// <param name="take">Borrows the batches. Runs for one partition at a time, in the order of each response.</param>
    public async Task<Dictionary<TopicPartition, KafkaException>> ReadAsync(
        IEnumerable<Place> places, int maxBytes, Action<Place, FetchResponse.PartitionData> take)
    {
        var byRight = places.ToLookup(place => MayRead(place.Partition.Topic));
        var errors = byRight[false].ToDictionary(
            static place => place.Partition,
            static place => ErrorOf($"The records of {place.Partition.Topic}", ErrorCode.TopicAuthorizationFailed));
        var gate = new Lock();
        await Task.WhenAll(byRight[true].GroupBy(static place => (place.Leader, place.IsCommitted)).Select(AskAsync)).ConfigureAwait(false);
        return errors;

        async Task AskAsync(IGrouping<(int Leader, bool IsCommitted), Place> led)
        {
            var unanswered = led.ToDictionary(static place => place.Partition);
            FetchRequest request = RequestFor(led, maxBytes, led.Key.IsCommitted);
            var attempt = await _calls
                .AskAsync<FetchResponse, FetchResponse>(led.Key.Leader, ApiKey.Fetch, _ => request, response => Take(response, unanswered), VersionWithNames)
                .ConfigureAwait(false);
            KafkaException error = attempt.Failure ?? new KafkaException(ErrorCode.ThrottlingQuotaExceeded, "Your fetch quota is used up.");
            lock (gate)
            {
                foreach (TopicPartition partition in unanswered.Keys)
                {
                    errors[partition] = error;
                }
            }
        }

        FetchResponse Take(FetchResponse response, Dictionary<TopicPartition, Place> unanswered)
        {
            if (response.ErrorCode != ErrorCode.None)
            {
                throw ErrorOf("The records", response.ErrorCode);
            }

            lock (gate)
            {
                foreach (var (topic, data) in response.Responses.SelectMany(static one => one.Partitions, static (one, part) => (one.Topic, part)))
                {
                    if (!unanswered.Remove(new TopicPartition(topic, data.PartitionIndex), out Place place))
                    {
                        continue;
                    }

                    if (data.ErrorCode == ErrorCode.None)
                    {
                        take(place, data);
                    }
                    else
                    {
                        errors[place.Partition] = ErrorOf($"The records of {topic}", data.ErrorCode);
                    }
                }
            }

            return response;
        }
    }

    private static KafkaException ErrorOf(string what, ErrorCode code) => new(
        code,
        code == ErrorCode.TopicAuthorizationFailed
            ? $"{what} need the permission Read."
            : $"{what} were refused with {ErrorTable.Get(code).Name}.");

    private static FetchRequest RequestFor(IEnumerable<Place> places, int maxBytes, bool isCommitted)
    {
        var request = new FetchRequest { MaxWaitMs = RemoteWaitMs, MinBytes = 1, MaxBytes = maxBytes, IsolationLevel = (sbyte)(isCommitted ? 1 : 0) };
        foreach (var topic in places.GroupBy(static place => place.Partition.Topic))
        {
            request.Topics.Add(new() { Topic = topic.Key });
            foreach (Place place in topic)
            {
                request.Topics[^1].Partitions.Add(
                    new() { Partition = place.Partition.Partition, FetchOffset = place.Offset, PartitionMaxBytes = place.MaxBytes });
            }
        }

        return request;
    }

    /// <summary>Where to read. A batch above <c>MaxBytes</c> arrives only as the first of its response.</summary>
    internal readonly record struct Place(TopicPartition Partition, int Leader, long Offset, int MaxBytes)
    {
        /// <summary>Whether the response lists the aborted transactions, and ends before an open one.</summary>
        public bool IsCommitted { get; init; }
    }
}
