using System.Diagnostics.Metrics;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Modes;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Publishing;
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
    private const int MaxNotes = 10_000;

    private readonly NodeContext _node;
    private readonly INodeMetadata _metadata;
    private readonly PartitionTable _partitions;
    private readonly Onsets _onsets;
    private readonly DrainCheck _drains;
    private readonly GrowthCheck _growth;
    private readonly ControllerReports? _controllers;

    public StatusPart(NodeContext node, NodeLinks links, INodeMetadata metadata, PartitionTable partitions)
        : base(node.NewTasks(node.Logging.CreateLogger<StatusPart>()))
    {
        _node = node;
        _metadata = metadata;
        _partitions = partitions;
        _onsets = new Onsets(node.Time);
        _drains = new DrainCheck(node.Time);
        _growth = new GrowthCheck(node.Time);
        node.Checks.AddInstant("drains", inspection => _drains.Run(inspection, metadata.Image, node.Current.Value));
        node.Checks.AddInstant("the growth of topics", inspection => _growth.Run(inspection, metadata, node.Current.Value));
        node.Checks.AddInstant("restores", inspection => RestoreCheck.Run(inspection, metadata.Image));
        node.Checks.AddInstant("the rules for topics", inspection => RuleCheck.Run(inspection, metadata, node.Current.Value));
        node.Checks.AddInstant("the flushing of topics", inspection => UnflushedTopics.Report(inspection, partitions));
        node.Checks.AddInstant(
            "the minimum of in-sync replicas", inspection => SingleCopyTopics.Report(inspection, partitions, metadata.Image, node.Current.Value));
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

    public override IEnumerable<IMetadataPublisher> Subscribers =>
        [_node.OnLiveChange(_onsets.OnChange), _node.OnLiveChange(_drains.OnChange), _node.OnLiveChange(_growth.OnChange)];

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
            reply.Partitions.AddRange(NotesOf(image, inspection));
        }

        reply.Nodes.AddRange(others is null ? [] : await others.ConfigureAwait(false));
        return reply;
    }

    /// <summary>A problem shows only its earliest time, so the oldest partitions with a leader and without one are enough.</summary>
    private IEnumerable<StatusReply.PartitionNote> NotesOf(MetadataImage image, Inspection inspection)
    {
        var notes = from one in LackingReplicas(image)
                    select (
                        Id: new PartitionName(one.Topic.Name, one.Index),
                        HasLeader: one.State.Leader != PartitionRegistration.NoLeader,
                        SinceMs: _onsets.Of(one.Topic.Id, one.Index));
        return notes.GroupBy(static note => note.HasLeader)
            .SelectMany(alike => alike
                .OrderBy(note => inspection.Awaited.ContainsKey(note.Id) ? long.MinValue : note.SinceMs ?? long.MaxValue)
                .Take(MaxNotes))
            .Select(note => new StatusReply.PartitionNote
            {
                Topic = note.Id.Topic,
                Index = note.Id.Index,
                SinceMs = note.SinceMs ?? -1,
                Awaited = inspection.Awaited.GetValueOrDefault(note.Id),
            });
    }

    /// <summary>Counts the node's own problems and those that its metadata shows. Prometheus scrapes the other nodes too.</summary>
    private async Task<Measurement<long>[]> CountAsync()
    {
        var (_, problems) = await InspectAsync(new StatusQuery { WithRestores = true }).ConfigureAwait(false);
        MetadataImage image = _metadata.Image;
        var lacking = LackingReplicas(image);
        var brokers = image.Cluster.Brokers.Keys.Union(lacking.SelectMany(static one => one.State.Replicas))
            .ToDictionary(static id => id, id => image.Cluster.Broker(id) is { Fenced: false } ? BrokerState.Up : BrokerState.Down);
        var quorum = _metadata.Quorum;
        var facts = new ClusterFacts(brokers, [])
        {
            Reported = problems,
            LacksController = quorum.Leader.LeaderId < 0,
            LastFetches = [.. quorum.Voters.Select(static voter => (voter.NodeId, voter.LastFetchTimestamp))],
        };

        // All partitions of a kind make one problem, so the count needs only one of them.
        var partitions = lacking.Select(one => FactOf(one.Topic, one.Index, one.State));
        facts = facts with { Partitions = [.. partitions.DistinctBy(new PartitionDiagnosis(facts).KindOf)] };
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
