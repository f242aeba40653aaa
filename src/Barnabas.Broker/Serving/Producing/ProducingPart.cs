using Barnabas.Broker.Listeners;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Schemas;
using Barnabas.Broker.Transactions;

namespace Barnabas.Broker.Producing;

/// <summary>Serves producers: their records and their ids.</summary>
internal sealed class ProducingPart(
    NodeContext node, MetadataPart metadata, PartitionTable partitions, TransactionsPart transactions, SchemasPart schemas, ProducerMemory memory)
    : NodePart
{
    private readonly StalledAppends _stalled = new(node.Threads, node.Time, node.Configuration.QueuedMaxRequests, node.Configuration.QueuedMaxRequestBytes);
    private readonly RefusedSequences _refused = new(node.Memory);

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => site.IsOfController ? [new AllocateProducerIdsHandler(site.Controller)] :
    [
        NewProduceHandler(),
        new DescribeProducersHandler(partitions),
        new InitProducerIdHandler(transactions.ProducerIds, new TransactionalProducers(transactions.ProducerIds, transactions.Coordinator, node.Current).StartAsync),
    ];

    public ProduceHandler NewProduceHandler() => new(
        partitions,
        transactions.Gate.AskAsync,
        new SchemaValidator(schemas).Validate,
        new LeaderHints(metadata.ImageForClients),
        _stalled,
        _refused,
        memory.HasRoom);
}
