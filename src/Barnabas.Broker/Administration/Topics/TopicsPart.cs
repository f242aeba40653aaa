using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Topics;

/// <summary>Describes, creates and deletes topics, and moves their replicas and leaders.</summary>
internal sealed class TopicsPart(NodeContext node, MetadataPart metadata) : NodePart
{
    private readonly RecentDeletions _deletions = new(metadata.ImageForClients, node.Time);

    public AutoTopicCreation Creation { get; } = new(
        metadata.Source.ActiveController,
        node.Changes,
        () => node.Current.Value,
        new InternalTopicCreation(node, metadata).PrepareAsync,
        node.Time,
        node.Logging.CreateLogger<AutoTopicCreation>());

    public override IEnumerable<IMetadataPublisher> Subscribers => [_deletions];

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) =>
    [
        new MetadataHandler(node.Identity, metadata.ImageForClients, () => node.Current.Value, Creation)
        {
            Deletions = _deletions,
            Threads = node.Threads,
        },
        new DescribeTopicPartitionsHandler(metadata.ImageForClients, () => node.Current.Value),
        new CreateTopicsHandler(site.Controller, node.Time)
        {
            FailureTopics = () => new FailureTopicSettings(metadata.ImageForClients(), node.Current.Value),
        },
        new DeleteTopicsHandler(site.Controller, node.Time),
        new CreatePartitionsHandler(site.Controller, node.Time),
        new ElectLeadersHandler(site.Controller, node.Time),
        new AlterPartitionReassignmentsHandler(site.Controller, node.Time),
        new ListPartitionReassignmentsHandler(site.Controller, node.Time),
    ];
}
