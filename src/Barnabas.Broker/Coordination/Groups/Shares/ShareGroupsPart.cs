using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Broker.ShareState;

namespace Barnabas.Broker.Groups.Shares;

/// <summary>The requests about share groups, which live in the coordinators of <see cref="GroupsPart"/>. ZooKeeper mode has no share groups.</summary>
internal sealed class ShareGroupsPart(NodeContext node, MetadataPart metadata, GroupsPart groups, IShareStateStore store) : NodePart
{
    public const string Disabled = "Share groups are disabled. Enable them with: kafka-features upgrade --feature share.version=1";

    private readonly ShareLag _lag = new(store, groups.EndOffsets, node.Time);

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => site.IsOfController || node.Configuration.ZooKeeper.IsMode ? [] :
    [
        new ShareGroupHeartbeatHandler(groups.Coordinator),
        new ShareGroupDescribeHandler(groups.Coordinator),
        new DescribeShareGroupOffsetsHandler(groups.Coordinator, _lag, metadata.Image),
        new AlterShareGroupOffsetsHandler(groups.Coordinator),
        new DeleteShareGroupOffsetsHandler(groups.Coordinator),
    ];

    public override void DeclareMetrics(Instruments instruments)
    {
        if (node.Configuration.IsBroker)
        {
            new ShareGroupMetrics(groups.Coordinator, _lag, metadata.Image, groups.Tasks).Declare(instruments);
        }
    }
}
