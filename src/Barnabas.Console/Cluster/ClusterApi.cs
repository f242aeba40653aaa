using System.Collections.Immutable;
using System.Net;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Clusters;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The API calls of the cluster page. Stateless.</summary>
internal static class ClusterApi
{
    private static readonly CallOptions ShortTimeout = new() { Timeout = BrokerCalls.RequestTimeout };

    public static async Task<object> DescribeAsync(ApiCall call)
    {
        bool hasQuorum = await call.Session.Brokers.OffersAsync(ApiKey.DescribeQuorum);
        var surveying = call.SurveyAsync();
        QuorumDescription? quorum = null;
        ImmutableArray<BrokerNode> fenced = [];
        var moving = ImmutableDictionary<TopicPartition, PartitionReassignment>.Empty;
        string?[] gaps = await Task.WhenAll(
            GapAsync("Controllers", async () => quorum = hasQuorum ? await call.Admin.DescribeMetadataQuorumAsync(ShortTimeout, call.Aborted) : null),
            GapAsync("Reassignments", async () => moving = await call.Admin.ListPartitionReassignmentsAsync(null, ShortTimeout, call.Aborted)),
            GapAsync("Stopped brokers", async () => fenced = (await call.Admin.DescribeClusterAsync(new() { IncludeFencedBrokers = hasQuorum, Timeout = ShortTimeout.Timeout }, call.Aborted)).FencedNodes));
        var survey = await surveying;
        var replicas = survey.Partitions.SelectMany(static partition => partition.Replicas).CountBy(static broker => broker).ToDictionary();
        var leaders = survey.Partitions.CountBy(static partition => partition.Leader).ToDictionary();
        // In ZooKeeper mode, a stopped broker shows up only in replica lists.
        var brokers = survey.Brokers.Values.Concat(fenced.Select(static node => new BrokerFacts(node.Id, $"{node.Host}:{node.Port}", node.Rack)))
            .UnionBy(replicas.Keys.Select(static id => new BrokerFacts(id, null, null)), static broker => broker.Id);
        return new
        {
            survey.ClusterId,
            gaps = survey.Gaps.Concat(gaps.OfType<string>()),
            partitions = leaders.Values.Sum(),
            hasQuorum,
            controller = hasQuorum ? quorum?.LeaderId : survey.Controller,
            voters = quorum?.Voters.Select(voter => new
            {
                voter.Id,
                behind = voter.LogEndOffset < 0 ? (long?)null : Math.Max(quorum.HighWatermark - voter.LogEndOffset, 0),
                lastHeard = voter.LastFetchTimestamp,
            }),
            brokers = brokers.OrderBy(static broker => broker.Id).Select(broker => new
            {
                broker.Id,
                broker.Address,
                broker.Rack,
                state = !survey.Brokers.ContainsKey(broker.Id) ? "Down" : broker.Fault is null ? "Up" : "Unknown",
                replicas = replicas.GetValueOrDefault(broker.Id),
                leaders = leaders.GetValueOrDefault(broker.Id),
                broker.Directories,
            }),
            troubles = survey.Partitions.Where(partition => LacksReplicas(partition, moving.GetValueOrDefault(new(partition.Topic, partition.Index)))).Select(partition => new
            {
                partition.Topic,
                partition = partition.Index,
                hasLeader = partition.Leader >= 0,
                reasons = partition.OutOfSync.Union(partition.Offline).Select(broker => Explain(partition, broker, survey, moving.GetValueOrDefault(new(partition.Topic, partition.Index)))),
            }),
            moves = moving.Select(pair => Progress(pair.Key, pair.Value, survey.Find(pair.Key.Topic, pair.Key.Partition))),
        };
    }

    public static async Task<object> PlanDrainAsync(ApiCall call)
    {
        int broker = call.Number("broker") ?? throw new Refusal("The parameter broker is missing.");
        // A moving partition lists its old and new replicas together, and a plan would keep them all.
        if (!(await call.Admin.ListPartitionReassignmentsAsync(null, null, call.Aborted)).IsEmpty)
        {
            throw new Refusal("Partitions are being moved. Wait for them, or cancel their moves.", HttpStatusCode.Conflict);
        }

        var survey = new Survey(call.Session.Brokers);
        await survey.UpdateAsync(TimeSpan.Zero);
        return DrainPlan.Of(broker, [.. survey.Partitions], survey.Brokers.Values);
    }

    public static async Task MoveAsync(ApiCall call)
    {
        var targets = (await call.ReadAsync<Move[]>()).Select(static move => move ?? throw new Refusal("A move must not be null."))
            .ToDictionary(static move => new TopicPartition(move.Topic, move.Partition), static move => move.To?.ToImmutableArray());
        foreach (var moving in (await call.Admin.ListPartitionReassignmentsAsync(null, null, call.Aborted)).Keys)
        {
            // The page listed its old and new replicas together.
            if (targets.GetValueOrDefault(moving) is not null)
            {
                throw new Refusal($"{moving} is being moved. Wait for it, or revert its move on the Cluster page.", HttpStatusCode.Conflict);
            }
        }

        var outcomes = await call.Admin.AlterPartitionReassignmentsAsync(targets, null, call.Aborted);
        if (outcomes.Where(static pair => !pair.Value.IsSuccess).ToArray() is [var first, ..] failed
            && failed.All(static pair => pair.Value.Error!.Code == ErrorCode.NoReassignmentInProgress))
        {
            throw new Refusal($"Reverted {targets.Count - failed.Length} of {targets.Count} moves. The others, such as that of {first.Key}, had already ended.", HttpStatusCode.Conflict);
        }

        outcomes.EnsureSuccess();
    }

    private static async Task<string?> GapAsync(string part, Func<Task> ask) => await BrokerCalls.TryAsync(ask) is { } fault ? $"{part} are unknown. {fault}" : null;

    /// <summary>As in Kafka's metrics, replicas that a move is still adding do not count.</summary>
    private static bool LacksReplicas(PartitionFacts partition, PartitionReassignment? move) => partition.Leader < 0 || partition.OutOfSync.Length > (move?.Adding.Length ?? 0);

    private static string Explain(PartitionFacts partition, int broker, Survey survey, PartitionReassignment? move) =>
        !survey.Brokers.TryGetValue(broker, out var facts) ? $"Broker {broker} is down."
        : partition.Offline.Contains(broker) ? $"Its log directory on broker {broker} has failed."
        : facts.Fault is not null ? $"Broker {broker} cannot be reached."
        : move?.Adding.Contains(broker) == true ? $"Broker {broker} is still copying it."
        : $"Broker {broker} is behind.";

    private static Move Progress(TopicPartition partition, PartitionReassignment move, PartitionFacts? facts) => new(
        partition.Topic,
        partition.Partition,
        [.. move.Replicas.Except(move.Removing)],
        [.. move.Replicas.Except(move.Adding)],
        facts?.Bytes * move.Adding.Length,
        move.Adding.Aggregate((long?)0, (sum, broker) => sum + facts?.BytesOn(broker)));
}
