using Barnabas.Broker.Listeners;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Schemas;
using Barnabas.Broker.Transactions;

namespace Barnabas.Broker.Producing;

/// <summary>Serves producers: their records and their ids.</summary>
internal sealed class ProducingPart(
    NodeContext node, MetadataPart metadata, ReplicationPart replication, TransactionsPart transactions, SchemasPart schemas, ProducerMemory memory)
    : NodePart
{
    private readonly StalledAppends _stalled = new(node.Threads, node.Time, node.Configuration.QueuedMaxRequests, node.Configuration.QueuedMaxRequestBytes);
    private readonly RefusedSequences _refused = new(node.Memory);

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => site.IsOfController ? [new AllocateProducerIdsHandler(site.Controller)] :
    [
        NewProduceHandler(),
        new DescribeProducersHandler(replication.Partitions),
        new InitProducerIdHandler(transactions.ProducerIds, new TransactionalProducers(transactions.ProducerIds, transactions.Coordinator, node.Current).StartAsync),
    ];

    public ProduceHandler NewProduceHandler() => new(
        replication.Partitions,
        replication.Hold,
        transactions.Gate.AskAsync,
        new SchemaValidator(schemas).Validate,
        new LeaderHints(metadata.ImageForClients),
        _stalled,
        _refused,
        memory.HasRoom);
}
