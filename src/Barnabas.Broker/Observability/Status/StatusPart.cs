using System.Diagnostics.Metrics;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Modes;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Configuration;
using Barnabas.Protocol.OwnMessages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Status;

/// <summary>Runs the node's checks for <c>barnabas cluster status</c>, the console and the gauge of problems.</summary>
internal sealed class StatusPart : BackgroundPart
{
    private readonly NodeContext _node;
    private readonly INodeMetadata _metadata;
    private readonly PartitionTable _partitions;
    private readonly Onsets _onsets;
    private readonly ControllerReports? _controllers;

    public StatusPart(NodeContext node, NodeLinks links, INodeMetadata metadata, PartitionTable partitions)
        : base(node.NewTasks(node.Logging.CreateLogger<StatusPart>()))
    {
        _node = node;
        _metadata = metadata;
        _partitions = partitions;
        _onsets = new Onsets(node.Time);
        node.Checks.AddInstant("restores", inspection => RestoreCheck.Run(inspection, metadata.Image));
        if (metadata is QuorumMetadata quorum)
        {
            node.Checks.AddInstant("the quorum", new QuorumCheck(node.Options, quorum).Run);
            _controllers = new ControllerReports(node, links, quorum);
        }
        else if (node.Configuration.ZooKeeper.IsMigrating)
        {
            node.Checks.AddInstant("the quorum", static inspection => inspection.Skip("the quorum", "it is migrating from ZooKeeper"));
        }
    }

    public override IEnumerable<IMetadataPublisher> Subscribers => [_node.OnLiveChange(_onsets.OnChange)];

    public override IEnumerable<TaggedQuery> QueriesFor(HandlerSite site) =>
        [new StatusHandler(AnswerAsync, () => _metadata.Image, site.IsOfController)];

    public override void DeclareMetrics(Instruments instruments)
    {
        var cache = new SampleCache<Measurement<long>[]>([], CountAsync, Tasks);
        instruments.BeforeCollecting(cache.RefreshAsync);
        instruments.Gauges("barnabas.problems", "Current problems that this node knows of; absent if 0.", () => cache.Latest);
    }

    public override ValueTask DisposeAsync() => _controllers?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static IEnumerable<(TopicImage Topic, int Index, PartitionRegistration State)> LackingReplicas(MetadataImage image)
    {
        foreach (TopicImage topic in image.Topics.ById.Values)
        {
            for (int index = 0; index < topic.Partitions.Length; index++)
            {
                if (Onsets.LacksReplicas(topic.Partitions[index]))
                {
                    yield return (topic, index, topic.Partitions[index]);
                }
            }
        }
    }

    private async Task<(Inspection Inspection, List<Problem> Problems)> InspectAsync(StatusQuery query)
    {
        // Walking all partitions is too much work for a thread that serves connections, or for a coordinator's.
        await _node.Threads.Yield().ConfigureAwait(false);
        var inspection = new Inspection(_node.Id, _node.Time.GetUtcNow().ToUnixTimeMilliseconds(), query);
        if (_node.IsRunning)
        {
            await _node.Checks.RunAsync(inspection, Tasks).ConfigureAwait(false);
            await _node.Threads.Yield().ConfigureAwait(false);
        }
        else
        {
            inspection.Skip("itself", "it is starting or stopping");
        }

        return (inspection, _onsets.Date(Problem.Merge(inspection.Problems), inspection.NowMs));
    }

    private async Task<StatusReply> AnswerAsync(StatusQuery query)
    {
        var others = query.IsForCluster && _node.IsRunning ? _controllers?.FetchAsync() : null;
        var (inspection, problems) = await InspectAsync(query).ConfigureAwait(false);
        MetadataImage image = _metadata.Image;
        StatusReply.NodeReport own = inspection.Figures;
        own.Version = BuildVersion.Current;
        own.MetadataOffset = image.Provenance.LastOffset;
        own.Problems = problems.ConvertAll(static problem => problem.ToMessage());
        own.Unchecked = [.. inspection.Unchecked];
        var reply = new StatusReply { Nodes = [own] };
        if (query.IsForCluster)
        {
            reply.DownBrokers.AddRange(
                _onsets.OfBrokers.Select(static down => new StatusReply.DownBroker { BrokerId = down.Key, SinceMs = down.Value }));
            reply.Partitions.AddRange(LackingReplicas(image).Select(one => new StatusReply.PartitionNote
            {
                Topic = one.Topic.Name,
                Index = one.Index,
                SinceMs = _onsets.Of(one.Topic.Id, one.Index) ?? -1,
                Awaited = inspection.Awaited.GetValueOrDefault(new PartitionName(one.Topic.Name, one.Index)),
            }));
        }

        reply.Nodes.AddRange(others is null ? [] : await others.ConfigureAwait(false));
        return reply;
    }

    /// <summary>Counts the node's own problems and those that its metadata shows. Prometheus scrapes the other nodes too.</summary>
    private async Task<Measurement<long>[]> CountAsync()
    {
        var (_, problems) = await InspectAsync(new StatusQuery { WithRestores = true }).ConfigureAwait(false);
        MetadataImage image = _metadata.Image;
        PartitionFact[] partitions = [.. LackingReplicas(image).Select(one => FactOf(one.Topic, one.Index, one.State))];
        var brokers = image.Cluster.Brokers.Keys.Union(partitions.SelectMany(static partition => partition.Replicas))
            .ToDictionary(static id => id, id => image.Cluster.Broker(id) is { Fenced: false } ? BrokerState.Up : BrokerState.Down);
        var quorum = _metadata.Quorum;
        var facts = new ClusterFacts(brokers, partitions)
        {
            Reported = problems,
            LacksController = quorum.Leader.LeaderId < 0,
            LastFetches = [.. quorum.Voters.Select(static voter => (voter.NodeId, voter.LastFetchTimestamp))],
        };
        return
        [
            .. new Diagnosis(facts).Problems.CountBy(static problem => (problem.Code, problem.Severity))
                .Select(static count => Instruments.Series(count.Value, "code", count.Key.Code, "severity", count.Key.Severity)),
        ];
    }

    private PartitionFact FactOf(TopicImage topic, int index, PartitionRegistration state) =>
        new(new PartitionName(topic.Name, index), state.Leader, state.Replicas, state.Isr)
        {
            Adding = state.AddingReplicas,
            IsBelowMinIsr = _partitions.FindTopic(topic.Name, Guid.Empty)?.Find(index) is { Role.IsLeader: true, HasEnoughInSyncReplicas: false },
        };
}
