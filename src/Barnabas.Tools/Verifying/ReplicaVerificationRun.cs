using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Verifying;

/// <summary>Fetches the same records from all replicas in a loop, and compares them. Owned by one run.</summary>
internal sealed class ReplicaVerificationRun(Invocation run, ClusterClient cluster, IReadOnlyList<VerifiedPartition> partitions, int fetchBytes, int maxWaitMs)
{
    /// <summary>The replica id that may also fetch from followers.</summary>
    private const int DebuggingConsumer = -2;

    /// <summary>The last version whose first field is the replica id.</summary>
    private const short HighestVersion = 14;
    private const short FirstVersionWithTopicIds = 13;

    private static readonly TimeSpan RetryBackoff = TimeSpan.FromSeconds(1);

    private readonly Dictionary<TopicPartition, ReplicaComparison> _comparisons =
        partitions.ToDictionary(static partition => partition.Id, static partition => new ReplicaComparison(partition.Id, partition.Offset));

    /// <summary>Runs until it is stopped, or until replicas have different offsets.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(TimeSpan reportInterval)
    {
        BrokerNode[] brokers = [.. partitions.SelectMany(static partition => partition.Replicas).DistinctBy(static node => node.Id)];
        await cluster.RequireBrokersAsync(run.Cancellation).ConfigureAwait(false);
        Say("verification process is started");
        long reported = run.Context.Time.GetTimestamp();
        while (true)
        {
            bool[] answered = await Task.WhenAll(brokers.Select(FetchAsync)).ConfigureAwait(false);
            if (!Compare())
            {
                return ToolRunner.Failure;
            }

            if (run.Context.Time.GetElapsedTime(reported) >= reportInterval)
            {
                Report();
                reported = run.Context.Time.GetTimestamp();
            }

            if (!answered.All(static isAnswered => isAnswered))
            {
                await Task.Delay(RetryBackoff, run.Context.Time, run.Cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Fetches all partitions that one broker hosts. Returns whether the broker responded.</summary>
    private async Task<bool> FetchAsync(BrokerNode broker)
    {
        VerifiedPartition[] there = [.. partitions.Where(partition => partition.Replicas.Contains(broker))];
        try
        {
            using var answer = await cluster.AskAsync(broker.Id, ApiKey.Fetch, version => RequestOf(there, version), run.Cancellation, HighestVersion).ConfigureAwait(false);
            bool isComplete = answer.Response.ErrorCode == ErrorCode.None;
            foreach (var topic in answer.Response.Responses)
            {
                foreach (var data in topic.Partitions)
                {
                    var partition = there.First(known => known.Id.Partition == data.PartitionIndex && (known.TopicId == topic.TopicId || known.Id.Topic == topic.Topic));
                    if (data.ErrorCode == ErrorCode.TopicAuthorizationFailed)
                    {
                        throw new ToolException($"This needs the right to Read the topic {partition.Id.Topic}: give --command-config the credentials of a user who has it.");
                    }

                    isComplete &= data.ErrorCode == ErrorCode.None;
                    _comparisons[partition.Id].Add(broker.Id, data.HighWatermark, data.ErrorCode == ErrorCode.None ? data.Records.Memory.Span : []);
                }
            }

            return isComplete;
        }
        catch (KafkaException failure) when (failure.IsRetriable)
        {
            run.Context.Error.WriteLine($"{broker} does not answer; retrying: {failure.Message}");
            foreach (var partition in there)
            {
                _comparisons[partition.Id].Add(broker.Id, -1, []);
            }

            return false;
        }
    }

    private FetchRequest RequestOf(VerifiedPartition[] there, short version) => new()
    {
        ReplicaId = DebuggingConsumer,
        MaxWaitMs = maxWaitMs,
        MinBytes = 1,
        MaxBytes = int.MaxValue,
        SessionEpoch = -1,
        Topics =
        [
            .. there.GroupBy(static partition => (partition.Id.Topic, partition.TopicId)).Select(topic => new FetchRequest.FetchTopic
            {
                Topic = version < FirstVersionWithTopicIds ? topic.Key.Topic : "",
                TopicId = version < FirstVersionWithTopicIds ? Guid.Empty : topic.Key.TopicId,
                Partitions = [.. topic.Select(partition => new FetchRequest.FetchPartition
                {
                    Partition = partition.Id.Partition, FetchOffset = _comparisons[partition.Id].Offset, PartitionMaxBytes = fetchBytes,
                })],
            }),
        ],
    };

    private bool Compare()
    {
        foreach (var comparison in _comparisons.Values)
        {
            foreach (string difference in comparison.Compare(out bool isOver))
            {
                Say(difference);
                if (isOver)
                {
                    return false;
                }
            }
        }

        return true;
    }

    private void Report()
    {
        var last = _comparisons.Values.MaxBy(static comparison => comparison.Lag)!;
        Say($"max lag is {last.Lag} for partition {last.Partition} at offset {last.Offset} among {_comparisons.Count} partitions");
    }

    private void Say(string sentence)
    {
        run.Out.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{run.Context.Time.GetLocalNow():yyyy-MM-dd HH:mm:ss,fff}: {sentence}"));
        run.Out.Flush();
    }
}
