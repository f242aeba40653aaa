using System.Collections.Immutable;
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The API calls of the cluster page. Stateless.</summary>
internal static class ClusterApi
{
    private static readonly CallOptions ShortTimeout = new() { Timeout = BrokerCalls.RequestTimeout };

    public static async Task<object> DescribeAsync(ApiCall call, BalanceJobs jobs)
    {
        bool hasQuorum = await call.Session.Brokers.OffersAsync(ApiKey.DescribeQuorum);
        var surveying = call.SurveyAsync();
        var controller = call.Session.Brokers.ForController;
        QuorumDescription? quorum = null;
        ImmutableArray<BrokerNode> fenced = [];
        var moving = ImmutableDictionary<TopicPartition, PartitionReassignment>.Empty;
        var withFenced = new DescribeClusterOptions { IncludeFencedBrokers = hasQuorum, Timeout = ShortTimeout.Timeout };
        var failures = await Task.WhenAll(
            FailureOfAsync(async () => quorum = hasQuorum ? await controller.DescribeMetadataQuorumAsync(ShortTimeout, call.Aborted) : null),
            FailureOfAsync(async () => moving = await controller.ListPartitionReassignmentsAsync(null, ShortTimeout, call.Aborted)),
            FailureOfAsync(async () => fenced = (await call.Admin.DescribeClusterAsync(withFenced, call.Aborted)).FencedNodes));
        var survey = await surveying;

        // Only the controller responds to the first two requests. A refusal, such as for lack of a right, does not show that it is missing.
        bool lacksController = IsSilence(failures[1])
            && (hasQuorum ? IsSilence(failures[0]) : survey.Brokers.GetValueOrDefault(survey.Controller ?? -1) is not { Fault: null });
        survey.Voters = quorum?.Voters.Select(static voter => voter.Id).ToArray() ?? survey.Voters;
        var state = new ClusterState(BrokersOf(survey, fenced), TroublesOf(survey, moving, lacksController))
        {
            LacksController = lacksController,
            Quorum = quorum,
            Voters = !hasQuorum ? null : survey.Voters ?? (lacksController ? await ConfiguredVotersAsync(call, survey) : []),
        };
        string?[] gaps = lacksController
            ? ["Reassignments are unknown until there is a controller.", Gap("Stopped brokers", failures[2])]
            : [Gap("Controllers", failures[0]), Gap("Reassignments", failures[1]), Gap("Stopped brokers", failures[2])];
        return new Fields
        {
            ["clusterId"] = survey.ClusterId,
            ["problems"] = state.Problems(),
            ["gaps"] = survey.Gaps.Concat(gaps.OfType<string>()),
            ["partitions"] = survey.Partitions.Count(),
            ["hasQuorum"] = hasQuorum,
            ["lacksController"] = lacksController,
            ["controller"] = lacksController ? null : hasQuorum ? quorum?.LeaderId : survey.Controller,
            ["voters"] = quorum?.Voters.Select(voter => new Fields
            {
                ["id"] = voter.Id,
                ["behind"] = voter.LogEndOffset < 0 ? (long?)null : Math.Max(quorum.HighWatermark - voter.LogEndOffset, 0),
                ["lastHeard"] = voter.LastFetchTimestamp,
            }),
            ["brokers"] = state.Brokers,
            ["troubles"] = state.Troubles,
            ["job"] = jobs.StatusFor(call.Session),
            ["moves"] = moving.Select(pair => Progress(pair.Key, pair.Value, survey.Find(pair.Key.Topic, pair.Key.Partition))),
        };
    }

    private static async Task<KafkaException?> FailureOfAsync(Func<Task> ask)
    {
        try
        {
            await ask();
            return null;
        }
        catch (KafkaException e)
        {
            return e;
        }
    }

    private static bool IsSilence(KafkaException? failure) => failure is KafkaTimeoutException or { IsRetriable: true };

    private static string? Gap(string part, KafkaException? failure) => failure is null ? null : $"{part} are unknown. {failure.Message}";

    /// <summary>The voters of a static quorum, from a broker's configuration. Empty if the quorum is dynamic, or the user may not see it.</summary>
    private static async Task<int[]> ConfiguredVotersAsync(ApiCall call, Survey survey)
    {
        if (survey.Brokers.Values.FirstOrDefault(static broker => broker.Fault is null) is not { } running)
        {
            return [];
        }

        var broker = ConfigResource.Broker(running.Id);
        var described = (await call.Admin.DescribeConfigsAsync([broker], new() { Timeout = ShortTimeout.Timeout }, call.Aborted))[broker];
        string voters = (described.IsSuccess ? described.Value.Find("controller.quorum.voters")?.Value : null) ?? "";
        var ids = voters.Split(',').Select(static voter => int.TryParse(voter.Split('@')[0], CultureInfo.InvariantCulture, out int id) ? id : -1);
        return [.. ids.Where(static id => id >= 0)];
    }

    private static BrokerRow[] BrokersOf(Survey survey, ImmutableArray<BrokerNode> fenced)
    {
        var replicas = survey.Partitions.SelectMany(static partition => partition.Replicas).CountBy(static broker => broker).ToDictionary();
        var leaders = survey.Partitions.CountBy(static partition => partition.Leader).ToDictionary();
        var running = survey.Brokers.Values.Select(static broker =>
            new BrokerRow(
                broker.Id, broker.Fault is null ? BrokerState.Up : BrokerState.Unknown, broker.Address, broker.Rack, Directories: broker.Directories));
        // In ZooKeeper mode, a stopped broker shows up only in replica lists.
        var stopped = fenced.Select(static node => new BrokerRow(node.Id, BrokerState.Down, $"{node.Host}:{node.Port}", node.Rack))
            .Concat(replicas.Keys.Select(static id => new BrokerRow(id, BrokerState.Down)));
        return
        [
            .. from broker in running.UnionBy(stopped, static broker => broker.Id)
               orderby broker.Id
               select broker with { Replicas = replicas.GetValueOrDefault(broker.Id), Leaders = leaders.GetValueOrDefault(broker.Id) },
        ];
    }

    private static Trouble[] TroublesOf(Survey survey, ImmutableDictionary<TopicPartition, PartitionReassignment> moving, bool lacksController) =>
    [
        .. from topic in survey.Topics
           from partition in topic.Partitions
           let move = moving.GetValueOrDefault(new(topic.Name, partition.Index))
           where partition.IsUnreachable || LacksReplicas(partition, move)
           let state = partition.Leader < 0 || (partition.IsUnreachable && lacksController) ? PartitionState.Offline
               : partition.IsUnreachable ? PartitionState.Unreachable
               : PartitionState.UnderReplicated
           let missing = partition.Replicas.Where(broker =>
               partition.OutOfSync.Contains(broker) || partition.Offline.Contains(broker) || survey.Brokers.GetValueOrDefault(broker) is not { Fault: null })
           let reasons = missing.Order().Select(broker => Explain(partition, broker, survey, move))
           select new Trouble(topic.Name, partition.Index, topic.IsInternal, state, [.. reasons]),
    ];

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
