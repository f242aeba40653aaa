using Barnabas.Broker.Groups;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Broker.ShareState;
using Barnabas.Broker.Topics;
using Barnabas.Broker.Transactions;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Discovery;

/// <summary>Tells clients which broker coordinates a group, a transactional id or, if the node has share groups, a share partition.</summary>
internal sealed class CoordinatorLookupPart(
    NodeContext node, MetadataPart metadata, TopicsPart topics, GroupsPart groups, TransactionsPart transactions, ShareCoordinator? shares) : NodePart
{
    private readonly CoordinatorOutages _outages = new(node.Time, node.Logging.CreateLogger<CoordinatorOutages>());

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) =>
        [new FindCoordinatorHandler(groups.Coordinator, transactions.Coordinator, shares, metadata.ImageForClients, topics.Creation, _outages)];
}
