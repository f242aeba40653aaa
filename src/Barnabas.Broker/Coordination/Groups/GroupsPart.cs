using Barnabas.Broker.Groups.Shares;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Broker.ShareState;
using Barnabas.Memory;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Groups;

/// <summary>
/// Consumer groups and their offsets. It comes after the listeners in the list, so that members waiting for a rebalance get their responses before the
/// listeners wait for them.
/// </summary>
internal sealed class GroupsPart : BackgroundPart
{
    private readonly NodeContext _node;
    private readonly MetadataPart _metadata;
    private readonly GroupLag _lag;
    private readonly EmptyPartitions _empty;

    public GroupsPart(NodeContext node, MetadataPart metadata, PartitionTable partitions, PeerQuestions peers, IShareStateStore shareState)
        : base(node.NewTasks(node.Logging.CreateLogger<GroupMetrics>()))
    {
        (_node, _metadata) = (node, metadata);
        BrokerShareGroupHost shareHost = new(node.Current, metadata.Image, shareState);
        Coordinator = new(node.Id, partitions, node.Current, shareHost, node.DiskThreads, node.Time, node.NewRandom(), node.Logging, node.History.Add);
        node.Checks.AddInstant("the group coordinators", Coordinator.Check);
        Coordinator.Memory = new(
            Coordinator, GroupSizes.Of, node.Memory, MemoryUse.Groups, Tasks, node.Logging.CreateLogger<GroupCoordinator>());
        EndOffsets = new(partitions, peers, metadata.Image);
        _empty = new(Coordinator, EndOffsets, partitions, Tasks);
        var disk = new DiskThreads(node.DiskThreads, "group lag", static () => 1);
        var recordsEnds = new RecordsEndLookup(node.Id, partitions, peers, disk, node.Time);
        _lag = new(EndOffsets, recordsEnds, node.Configuration.Monitoring.MaxSeries, node.Time);
        ShareLag = new ShareLag(shareState, EndOffsets, node.Time);
        node.History.GroupStatus = BlockersAsync;
        node.Checks.Add("the mirror topics", new MirrorCheck(Coordinator, metadata.Image, node.Time).RunAsync);
    }

    public GroupCoordinator Coordinator { get; }

    public EndOffsets EndOffsets { get; }

    public ShareLag ShareLag { get; }

    public override IEnumerable<IMetadataPublisher> Subscribers => [_metadata.Hosting.Before(Coordinator)];

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => site.IsOfController ? [] :
    [
        new JoinGroupHandler(Coordinator),
        new SyncGroupHandler(Coordinator),
        new HeartbeatHandler(Coordinator),
        new LeaveGroupHandler(Coordinator, _empty),
        new OffsetCommitHandler(Coordinator, _metadata.Image),
        new OffsetFetchHandler(Coordinator, _empty, _metadata.Image),
        new OffsetDeleteHandler(Coordinator, _metadata.Image),
        new ListGroupsHandler(Coordinator),
        new DescribeGroupsHandler(Coordinator),
        new DeleteGroupsHandler(Coordinator),
        new ConsumerGroupHeartbeatHandler(Coordinator, _empty),
        new ConsumerGroupDescribeHandler(Coordinator),
    ];

    public override Task StartAsync(CancellationToken cancellation)
    {
        const string Review = "reviewing the starts of groups without commits";
        if (_node.Configuration.IsBroker)
        {
            Tasks.Every(Review, EmptyPartitions.ReviewInterval, () => Tasks.Start(Review, _empty.ReviewAsync));
        }

        return Task.CompletedTask;
    }

    public override void DeclareMetrics(Instruments instruments)
    {
        if (_node.Configuration.IsBroker)
        {
            new GroupMetrics(Coordinator, _lag, _node.Memory, _metadata.Image, Tasks)
                .Declare(instruments, _node.Configuration.Monitoring.IsLagByTopic);
            new ShareGroupMetrics(Coordinator, ShareLag, _metadata.Image, Tasks).Declare(instruments);
            new MirrorMetrics(Coordinator, _metadata.Image, Tasks).Declare(instruments);
        }
    }

    public override ValueTask DisposeAsync() => new(Coordinator.StopAsync());

    private async Task<List<string>> BlockersAsync(string group)
    {
        List<string> blockers = [];

        // The broker that asks must get our other events before its own timeout.
        await Coordinator.SampleAsync(
            (shard, _) =>
            {
                if (shard.Groups.Find(group) is { } found)
                {
                    blockers = RebalanceBlockers.Of(found);
                }
            },
            PeerQuestions.RequestTimeout / 2,
            _node.Time).ConfigureAwait(false);
        return blockers;
    }
}
