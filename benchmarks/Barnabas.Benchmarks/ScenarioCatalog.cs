using Barnabas.Benchmarks.Scenarios;
using Barnabas.Benchmarks.Scenarios.WholeRequests;

namespace Barnabas.Benchmarks;

/// <summary>Every scenario there is.</summary>
public static class ScenarioCatalog
{
    public static IReadOnlyList<IScenario> All { get; } =
    [
        new BatchValidation("batch-validation-16k", records: 16),
        new BatchValidation("batch-validation-1m", records: 1000),
        new ProduceRequestDecoding(),
        new FetchResponseEncoding(),
        new Append("append-16k", records: 16),
        new Append("append-1m", records: 1000),
        new IndexLookup(),
        new ProducerRound("producer-round-10", records: 10),
        new ProducerRound("producer-round-1000", records: 1000),
        new ConsumerRound("consumer-round-10", records: 10),
        new ConsumerRound("consumer-round-10-of-3000-partitions", records: 10, quiet: 2999),
        new ConsumerRound("consumer-round-1000", records: 1000),
        new WholeProduce(),
        new WholeProduceAndFetch(),
        new WholeReplicatedProduce(),
        new WholeGroupRequest(commits: false),
        new WholeGroupRequest(commits: true),
        new WholeProduce { IsUnflushed = true },
        new WholeProduceAndFetch { IsUnflushed = true },
        new WholeReplicatedProduce { IsUnflushed = true },
        new WholeGroupRequest(commits: true) { IsUnflushed = true },
        new AllMetadata(),
        new Scrape(),
    ];
}
