using System.Globalization;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Status;

/// <summary>The checks that use Kafka's own requests. What they cannot check, they add to <c>gaps</c>.</summary>
internal sealed class KafkaChecks(StatusCalls calls, List<string> gaps)
{
    private const string MinIsrKey = "min.insync.replicas";

    /// <summary>Finds the failed and nearly full disks of brokers that send no report.</summary>
    public async Task<List<Problem>> DisksAsync(IEnumerable<int> brokers)
    {
        int[] ids = [.. brokers];
        var attempts = await Task.WhenAll(ids.Select(id => calls.AskAsync(id, new DescribeLogDirsRequest { Topics = null }))).ConfigureAwait(false);
        List<Problem> problems = [];
        foreach (var (id, attempt) in ids.Zip(attempts))
        {
            if (attempt.Value is { Results: [_, ..] directories })
            {
                problems.AddRange(directories.Select(directory => ProblemOf(id, directory)).OfType<Problem>());
            }
            else
            {
                gaps.Add($"The disks of broker {id}: {attempt.Failure?.Message ?? "you lack the Describe permission on the cluster."}");
            }
        }

        return problems;
    }

    /// <summary>Asks each partition's leader for the setting, because the brokers' own files may differ.</summary>
    /// <param name="partitions">The partitions that may have a problem.</param>
    /// <param name="responding">The brokers that can be asked.</param>
    /// <param name="isOurs">Whether a broker runs Barnabas. Apache Kafka also counts the replicas that a reassignment is adding.</param>
    public async Task<List<PartitionFact>> MarkMinIsrAsync(
        List<PartitionFact> partitions, IEnumerable<int> responding, Func<int, bool> isOurs)
    {
        var shrunk = partitions.Where(static one => one.Isr.Count < one.Replicas.Count).ToLookup(static one => one.Leader, static one => one.Id.Topic);
        var found = await Task.WhenAll(responding.Where(shrunk.Contains).Select(id => MinIsrAsync(id, [.. shrunk[id].Distinct()])))
            .ConfigureAwait(false);
        var minimums = found.SelectMany(static ofLeader => ofLeader).ToDictionary();
        if (minimums.Where(static one => one.Value is null).Select(static one => one.Key.Topic).Distinct().ToArray() is [_, ..] unknown)
        {
            gaps.Add($"{MinIsrKey} of {StatusWords.Listed(unknown)}: you lack the DescribeConfigs permission, or the request failed.");
        }

        return partitions.ConvertAll(one => one with { IsBelowMinIsr = IsBelowMinIsr(one) });

        bool IsBelowMinIsr(PartitionFact partition)
        {
            if (minimums.GetValueOrDefault((partition.Leader, partition.Id.Topic)) is not { } configured)
            {
                return false;
            }

            int factor = EffectiveMinimum.FactorOf(partition.Replicas.Count, isOurs(partition.Leader) ? partition.Adding.Count : 0);
            return partition.Isr.Count < EffectiveMinimum.Of(configured, factor);
        }
    }

    private static Problem? ProblemOf(int broker, DescribeLogDirsResponse.DescribeLogDirsResult directory)
    {
        long logBytes = directory.Topics.SelectMany(static topic => topic.Partitions).Sum(static replica => replica.PartitionSize);
        return directory.ErrorCode == ErrorCode.None
            ? DiskProblems.NearlyFull(broker, directory.LogDir, directory.TotalBytes, directory.UsableBytes, logBytes)
            : DiskProblems.Failed(broker, directory.LogDir);
    }

    private async Task<Dictionary<(int Leader, string Topic), int?>> MinIsrAsync(int leader, List<string> topics)
    {
        var request = new DescribeConfigsRequest
        {
            Resources = topics.ConvertAll(static topic => new DescribeConfigsRequest.DescribeConfigsResource
            {
                ResourceType = (sbyte)ConfigResourceType.Topic,
                ResourceName = topic,
                ConfigurationKeys = [MinIsrKey],
            }),
        };
        var results = (await calls.AskAsync(leader, request).ConfigureAwait(false)).Value?.Results ?? [];
        var values = results.ToLookup(static one => one.ResourceName, static one => one.Configs.Find(static key => key.Name == MinIsrKey)?.Value);
        return topics.ToDictionary(
            topic => (leader, topic),
            topic => int.TryParse(values[topic].FirstOrDefault(), CultureInfo.InvariantCulture, out int minimum) ? minimum : (int?)null);
    }
}
